# Configs and secrets from files, text and variables.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  app:
    <<: *probe
    configs: [file, {source: text, target: /etc/text.conf, mode: 0440}]
    secrets: [password, {source: token, target: renamed}]
    environment:
      PROBE: cat /file /etc/text.conf /run/secrets/password /run/secrets/renamed; stat -c ' %a' /etc/text.conf
configs:
  file: {file: parts/app.conf}
  text:
    content: |
      greeting = $GREETING
      name = $$NAME
secrets:
  password: {file: parts/password}
  token: {environment: TOKEN}
