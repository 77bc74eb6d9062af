description: What every stack of this project must hold
runtime:
  name: nodejs
  options:
    # Spares each run a compiler, which the SDK loads for every policy pack and this one does not need.
    nodeargs: --import=./preload.mjs
