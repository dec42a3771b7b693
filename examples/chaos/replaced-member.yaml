# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: a machine that is lost for good is replaced with an empty one. The cluster goes on meanwhile, and the new member has all
# data in the end.
load: { puts: 50/s, gets: 50/s }
steps:
  - { fault: replace follower }
  - { wait: caught-up, within: 30s }
expect: { lostWrites: 0, hashes: true }
