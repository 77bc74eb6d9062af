# Containers on three engines of a Swarm; docs/teams/swarm.md explains it.
config:
  serf:registry: registry.example:5000/serf
  serf:joiners: 6
  serf:engines:
    - { name: a, host: "ssh://ops@a.example" }
    - { name: b, host: "tcp://b.example:2376", certPath: /certs/b, labels: { disk: ssd } }
    - { name: c, host: "tcp://c.example:2376", certPath: /certs/c, labels: { disk: ssd } }
  serf:startAfterPowerLoss: true
  serf:groups:
    cache: { count: 2, on: { disk: ssd } } # on b and c
