x-a: &a {image: a, labels: {k: 1.10}, logging: {driver: x}}
services:
  a: {<<: [*a], networks: [n], configs: [{source: c, mode: 0440}]}
  b: {extends: a, depends_on: {p: {required: false}}, x-gossipnet: {k: $NAME}}
  p: {image: !!str 1, profiles: [p], env_file: [{path: e, required: no}]}
networks: {n: {ipam: {config: [{subnet: 10.0.0.0/8}]}}}
configs: {c: {content: x}}
---
include: []
services:
  a: {labels: !reset , networks: !override {n: {aliases: [x]}}, logging: {driver: y}}
networks: {n: {ipam: {config: [{subnet: 10.0.0.0/8, gateway: 10.0.0.1}]}}}
