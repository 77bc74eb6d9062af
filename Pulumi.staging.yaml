# Like prod, but smaller, and not protected from a destroy.
config:
  serf:joiners: 3
  serf:subnet: 172.29.0.0/24
  serf:gossipPort: 7956
  serf:rpcPort: 7383
  # One member at a time, as in prod, so that a bad change fails here first.
  serf:maxUnavailable: 1
