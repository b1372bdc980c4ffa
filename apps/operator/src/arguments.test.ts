import { parseOptions } from './arguments.ts';

const TARGET = '--name a --namespace b --endpoint';

test.each([
  ['--namespace b', '--name is missing'],
  ['--name a/b', '--name is not a valid name'],
  [`${TARGET} store`, '--endpoint is not a URL'],
  [`${TARGET} http://store:8080`, '--token-file is missing'],
  [`${TARGET} http://store:8080 --user u`, '--password-file is missing'],
  [`${TARGET} http://store:8080 --user u --token-file t`, '--user'],
  [`${TARGET} http://store:8080 --ca-file c`, '--ca-file needs an https endpoint'],
  [`${TARGET} https://store:8080 --key-file k`, 'must be used together'],
])('%s is refused', (line, message) => {
  expect(() => parseOptions(line.split(' '), {})).toThrow(message);
});
