#!/bin/sh
# The command `kvstore` of the image.
exec node /app/dist/cli/main.js "$@"
