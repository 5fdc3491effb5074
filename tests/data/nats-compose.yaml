# Three NATS servers that find each other by the name of their service.
services:
  nats:
    image: ${NATS_IMAGE:-nats:2}
    command: --cluster_name demo --cluster nats://0.0.0.0:6222 --routes nats://nats:6222 --http_port 8222
    deploy: {replicas: 3}
    healthcheck:
      test: "wget -qO- http://127.0.0.1:8222/routez | grep -q 'num_routes\": 2'"
      interval: 1s
      retries: 120
