# Limits, capabilities and other settings of the process.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  limits:
    <<: *probe
    ulimits: {nofile: {soft: 1000, hard: 2000}, core: 0}
    shm_size: 16m
    mem_limit: 256m
    cpus: 1.5
    sysctls: {net.core.somaxconn: 77}
    environment:
      PROBE: ulimit -Sn; ulimit -Hn; ulimit -Hc; stat -f -c %b /dev/shm; cat /proc/sys/net/core/somaxconn
  confined:
    <<: *probe
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE, CAP_CHOWN]
    security_opt: ["no-new-privileges:true"]
    read_only: true
    environment: {PROBE: "grep -E 'CapEff|CapBnd|NoNewPrivs' /proc/self/status; echo $$$$"}
  init:
    <<: *probe
    init: true
    stop_signal: SIGQUIT
    stop_grace_period: 1m30s
    environment: {PROBE: "grep CapEff /proc/self/status; [ $$$$ != 1 ] && echo child"}
  terminal: {<<: *probe, tty: true, stdin_open: true, environment: {PROBE: "test -t 0 && echo terminal"}}
