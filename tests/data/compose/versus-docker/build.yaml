# Images that Docker builds. The comparison provides the layers that the Dockerfile adds.
services:
  short: {build: parts/build, pull_policy: build}
  long:
    build: {context: parts/build, dockerfile: Dockerfile, target: base, args: {FLAVOR: $GREETING}}
    pull_policy: build
