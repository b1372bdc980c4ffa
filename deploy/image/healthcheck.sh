#!/bin/bash
# The HEALTHCHECK of the image: asks /livez of the container's server, and passes if it runs none.
# The server writes the address of its metrics port to the probe file that entrypoint.sh has created.
# Bash makes the request itself, because a start of Node.js costs more CPU than an idle server.
probe=/dev/shm/kvstore-probe
[[ -e $probe ]] || exit 0
read -r host port <"$probe" || { echo 'the server is starting'; exit 1; }
exec 3<>"/dev/tcp/$host/$port" || exit 1
printf 'GET /livez HTTP/1.0\r\n\r\n' >&3
read -r _ status reason <&3
echo "/livez: $status $reason"
[[ $status == 200 ]]
