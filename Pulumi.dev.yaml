config:
  serf:joiners: 3
  # Fixed, so that addresses and ports match the manual. Without these three settings, a stack picks free values.
  serf:subnet: 172.30.0.0/24
  serf:gossipPort: 7946
  serf:rpcPort: 7373
