# Traefik 3 in front of KVStore: `traefik --configFile=traefik.yaml`. docs/reference/proxy.md explains it.
global:
  checkNewVersion: false
  sendAnonymousUsage: false
entryPoints:
  kvstore:
    address: ':8000'
    transport:
      # By default Traefik stops reading a request after 60 s, which silences streams in both directions.
      respondingTimeouts: { readTimeout: 0 }
    http:
      # The path is the key. By default Traefik turns a//b into a/b.
      sanitizePath: false
      # Keys may contain these, and the clients send / as %2F. Some versions refuse them by default.
      encodedCharacters:
        allowEncodedSlash: true
        allowEncodedBackSlash: true
        allowEncodedNullCharacter: true
        allowEncodedSemicolon: true
        allowEncodedPercent: true
        allowEncodedQuestionMark: true
        allowEncodedHash: true
providers:
  file:
    filename: traefik-routes.yaml
