# SPDX-License-Identifier: MIT
# The broker and worker images for compose.yaml, and the agent image for Docker Swarm. The build context is the
# root of the source tree, so the workers and agents run the version of this checkout.
FROM debian:12-slim AS base
ARG DEBIAN_FRONTEND=noninteractive

FROM base AS broker
RUN apt-get update && apt-get install -y --no-install-recommends rabbitmq-server && \
	rm -rf /var/lib/apt/lists/* /var/lib/rabbitmq/.erlang.cookie
COPY --chown=rabbitmq deploy/rabbitmq.conf deploy/start-broker /etc/rabbitmq/
# RabbitMQ stores its data under the node name, so that name must not depend on the container's host name.
ENV RABBITMQ_NODENAME=rabbit@localhost RABBITMQ_LOGS=- LANG=C.UTF-8
USER rabbitmq
EXPOSE 5672
CMD ["sh", "/etc/rabbitmq/start-broker"]

FROM base AS package
WORKDIR /src
COPY Makefile ./
COPY mk mk/
RUN mk/install-packages make build-essential debhelper && make deps
COPY . ./
RUN DEBFULLNAME=gossipnet DEBEMAIL=maintainers@gossipnet.invalid make deb

# Programs and commands of nodes without an image run from this file system. gossipnet-distributed(7) shows how
# to build the image and how to add programs.
FROM base AS agent
COPY --from=package /src/build/gossipnet_*.deb /srv/
RUN apt-get update && apt-get install -y --no-install-recommends /srv/gossipnet_*.deb iptables dnsmasq-base \
	busybox iputils-ping traceroute curl netcat-openbsd iperf3 tcpdump procps python3 && \
	rm -rf /var/lib/apt/lists/*
ENTRYPOINT ["gossipnet", "agent"]

FROM base AS worker
COPY --from=package /src/build/gossipnet_*.deb /srv/
RUN apt-get update && apt-get install -y --no-install-recommends /srv/gossipnet_*.deb ca-certificates \
	user-mode-linux e2fsprogs iptables dnsmasq-base busybox iputils-ping traceroute && \
	rm -rf /var/lib/apt/lists/* && useradd --create-home worker
USER worker
# A container forbids the namespaces or mounts of a live run on the host kernel.
ENTRYPOINT ["gossipnet", "worker", "--kernel", "uml"]
