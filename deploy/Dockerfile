# SPDX-License-Identifier: MIT
# The images of compose.yaml. The context is the top of the sources: workers have the version of this checkout.
FROM debian:12-slim AS base
ARG DEBIAN_FRONTEND=noninteractive

FROM base AS broker
RUN apt-get update && apt-get install -y --no-install-recommends rabbitmq-server && \
	rm -rf /var/lib/apt/lists/* /var/lib/rabbitmq/.erlang.cookie
COPY --chown=rabbitmq deploy/rabbitmq.conf deploy/start-broker /etc/rabbitmq/
# The data belong to the node's name, so that must not be the container's.
ENV RABBITMQ_NODENAME=rabbit@localhost RABBITMQ_LOGS=- LANG=C.UTF-8
USER rabbitmq
EXPOSE 5672
CMD ["sh", "/etc/rabbitmq/start-broker"]

FROM base AS package
WORKDIR /src
COPY Makefile ./
COPY tests/deps tests/
RUN tests/deps make build-essential debhelper && make deps
COPY . ./
RUN DEBFULLNAME=gossipnet DEBEMAIL=maintainers@gossipnet.invalid make deb

FROM base AS worker
COPY --from=package /src/build/gossipnet_*.deb /srv/
RUN apt-get update && apt-get install -y --no-install-recommends /srv/gossipnet_*.deb ca-certificates \
	user-mode-linux iptables dnsmasq-base busybox iputils-ping traceroute && \
	rm -rf /var/lib/apt/lists/* && useradd --create-home worker
USER worker
ENTRYPOINT ["gossipnet", "worker"]
