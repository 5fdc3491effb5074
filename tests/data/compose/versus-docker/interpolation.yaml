# Interpolation from a file other than .env.
# options: --env-file parts/other.env
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  app:
    <<: *probe
    hostname: $GREETING-host
    command: ["${GREETING:-x}", "${NO_SUCH:-fallback}", "${NO_SUCH:-${PASSED}}", "${GREETING:+set}", "$${GREETING}"]
    user: ${NO_SUCH-1001}
