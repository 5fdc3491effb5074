FROM scratch AS base
ADD layer0.tar layer1.tar layer2.tar /
ARG FLAVOR=plain
ENV FLAVOR=$FLAVOR
ENTRYPOINT ["/probe"]
CMD ["base"]

FROM base AS last
CMD ["last"]
