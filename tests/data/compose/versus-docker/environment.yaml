# Variables as a map and as a list, over those of the image.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  map:
    <<: *probe
    environment:
      FROM_IMAGE: replaced
      NUMBER: 1.50
      FLAG: "true"
      BLANK: ""
      WORD: "null"
      PASSED:
      UNSET_ANYWHERE:
      dotted.name: a=b
      LINES: "one\ntwo"
      NAME: $$NAME $$IP $$INDEX
  list: {<<: *probe, environment: [A=1, PASSED, "SPACED= a b ", HOME=/tmp, "PATH=/bin:/usr/bin:/sbin"]}
