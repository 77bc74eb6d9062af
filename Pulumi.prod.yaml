config:
  serf:joiners: 5
  serf:subnet: 172.28.0.0/24
  serf:gossipPort: 7966
  serf:rpcPort: 7393
  # You must set gossipKey yourself: a generated key would exist only in the state, and be lost with it.
  serf:requireGossipKey: true
  serf:protect: true
  serf:retainData: true
  serf:maxUnavailable: 1
  # Seconds to wait for the members. Longer than the default, so that a busy host does not fail an update.
  serf:convergenceTimeout: 180
