# A hundred members and more as services of a Swarm; docs/teams/swarm.md explains it.
config:
  serf:swarm: services
  serf:registry: registry.example:5000/serf
  serf:subnet: 10.77.0.0/16
  serf:joiners: 100
  serf:groups:
    cache: { count: 4, on: { disk: ssd } } # on the nodes with this label
