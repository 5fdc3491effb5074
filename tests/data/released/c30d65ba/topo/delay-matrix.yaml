# yaml-language-server: $schema=../completions/topology.schema.json
# Five cloud regions as a matrix of one-way delays, without links or routers. The same file runs live and
# in the simulator, where the groups may have millions of hosts. After 4 s, the paths between two single
# hosts degrade.
#
# Each delay between regions is half the mean round-trip time between IBM Cloud regions; cloud-regions.yaml
# names the source. The delay within a region is an assumption.
duration: 8s
nodes:
  - {name: washington, count: 4}
  - {name: frankfurt, count: 4}
  - {name: tokyo, count: 4}
  - {name: sydney, count: 4}
  - {name: saopaulo, count: 4}
network:
  delay: 500us # between hosts that the matrix does not cover, which here means within a region
  matrix: # a value also applies to the reverse direction, unless that direction has its own value
    washington: {frankfurt: 45.5ms, tokyo: 84ms, sydney: 106.75ms, saopaulo: 59.5ms}
    frankfurt: {tokyo: 115.5ms, sydney: 125ms, saopaulo: 98.75ms}
    tokyo: {sydney: 57.5ms, saopaulo: 143.5ms}
    sydney: {saopaulo: 163.75ms}
gossip: {protocol: push-pull, fanout: 1, period: 200ms}
events:
  - {at: 1s, from: washington1}
  - {at: 4.5s, from: tokyo1}
schedule:
  - {at: 4s, set: [tokyo1, sydney1], delay: 300ms, loss: 20%}
