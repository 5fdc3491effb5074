# SPDX-License-Identifier: MIT
# A broker with two workers. In this folder:
#
#   mkdir -m 700 secrets && openssl rand -hex 16 >secrets/password && chmod 644 secrets/password
#   docker compose up -d --build     # or podman-compose
#   gossipnet study STUDY --queue amqp://gossipnet@127.0.0.1/ --password-file secrets/password
#
# The folder keeps others from the password; the users in the containers must be able to read the file.
# The broker takes the password at its first start, and keeps it with its data.
# GOSSIPNET_LISTEN=0.0.0.0 opens the broker to other machines, without TLS.

services:
  broker:
    build: {context: .., dockerfile: deploy/Dockerfile, target: broker}
    ports: ["${GOSSIPNET_LISTEN:-127.0.0.1}:5672:5672"]
    secrets: [password]
    volumes: ["queues:/var/lib/rabbitmq"]
    init: true
    restart: unless-stopped
    stop_grace_period: 60s

  worker-1: &worker
    build: {context: .., dockerfile: deploy/Dockerfile, target: worker}
    environment:
      GOSSIPNET_QUEUE: amqp://gossipnet@broker/
      GOSSIPNET_PASSWORD_FILE: /run/secrets/password
    secrets: [password]
    volumes: ["lock:/run/lock"] # one live run at a time on this machine
    tmpfs: ["/dev/shm:exec,mode=1777"] # the guest kernel's memory
    cap_drop: [ALL]
    security_opt: [no-new-privileges]
    init: true
    restart: unless-stopped

  worker-2: *worker

secrets:
  password: {file: ./secrets/password}

volumes:
  queues: {}
  lock: {}
