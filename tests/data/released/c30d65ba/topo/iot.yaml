# yaml-language-server: $schema=../completions/topology.schema.json
# Devices on 3G report over MQTT, CoAP and HTTP. What does each protocol cost, and how does it cope with an
# outage of the network and a crash of the broker?
# It requires the Debian packages mosquitto, mosquitto-clients, libcoap3-bin and busybox.
#   gossipnet run topo/iot.yaml
name: iot
duration: 30s
regions: [paris, frankfurt]
nodes:
  - name: broker
    region: frankfurt
    command: printf 'listener 1883\nallow_anonymous true\n' >/tmp/conf; exec /usr/sbin/mosquitto -c /tmp/conf
    ready: {port: 1883}
  - {name: dashboard, region: frankfurt, command: "mosquitto_sub -h broker -t '#' -v", start: 0s}
  - {name: coap, region: frankfurt, command: coap-server-notls, ready: {port: 5683}}
  - name: web
    region: frankfurt
    command: echo ok >/tmp/index.html; exec busybox httpd -f -p 8080 -h /tmp
    ready: {port: 8080}
  - {name: meter, count: 8}
  - {name: sensor, count: 8}
  - {name: camera, count: 8}
links:
  - {between: [meter, paris], profile: 3g-regular}
  - {between: [sensor, paris], profile: 3g-regular}
  - {between: [camera, paris], profile: 3g-regular}
clients:
  - {name: mqtt, node: meter, rate: 1, timeout: 5s, command: mosquitto_pub -h broker -q 1 -t $NAME -m 21.5}
  - {name: coap, node: sensor, rate: 1, timeout: 5s, command: "coap-client-notls coap://coap/time", expect: ':\d\d:'}
  - {name: http, node: camera, rate: 1, timeout: 5s, http: "http://web:8080/"}
schedule:
  - {at: 8s, down: [paris, frankfurt], for: 4s}
  - {at: 20s, kill: broker, for: 4s}
