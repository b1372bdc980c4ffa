/**
 * Checks the settings of `.env` before any server of docker-compose.yml starts. Compose itself ignores a misspelt name,
 * and publishes a random port for an empty one. The gateway checks the origins of CORS.
 */
export type Variables = Readonly<Record<string, string | undefined>>;

const PORT_NAME = /^KVSTORE_(GATEWAY_[23]_)?(HTTP|GRPC|METRICS)_PORT$/;
const NODE_NAME = /^KVSTORE_NODE_([123])$/;
/** A client in the same folder may read these from `.env`. */
const CLIENT_NAME =
  /^KVSTORE_(ENDPOINTS|NAMESPACE|USER|PASSWORD|(TOKEN|PASSWORD|CA|CERT|KEY)_FILE)$/;
/** deploy/nats/nats.conf has the users of these names. */
export const NODE_SUFFIXES = ['', 'b', 'c', 'd'];
const OTHER_NAMES = [
  'KVSTORE_ALLOWED_HOSTS',
  'KVSTORE_AUTH_TOKEN',
  'KVSTORE_CORS_ORIGINS',
  'KVSTORE_FEATURE_LEVEL_LIMIT',
  'KVSTORE_IMAGE',
  'KVSTORE_OPEN_ACCESS',
  'KVSTORE_QUIET_START',
];
const PORT_MAX = 65_535;
/**
 * The tokens that a gateway accepts. Given an invalid one, a running gateway would keep its
 * previous token.
 */
const TOKEN = /^[\x21-\x7e]{16,1024}$/;

/** Returns one message for each value that cannot be applied. No message shows a secret. */
export function checkSettings(variables: Variables): readonly string[] {
  return Object.entries(variables).flatMap(([name, value = '']) => {
    const fault = faultOf(name, value);
    return fault === undefined ? [] : [`${name} ${fault}`];
  });
}

/** OTEL_ names get only a warning: they are often meant for another program. */
export function ignoredSettings(variables: Variables): readonly string[] {
  return Object.keys(variables).filter((name) => name.startsWith('OTEL_'));
}

function isUnknown(name: string, value: string): boolean {
  const isSetByImage = name === 'KVSTORE_DATA_DIR' && value === '/data';
  const isKnown = [PORT_NAME, NODE_NAME, CLIENT_NAME].some((pattern) => pattern.test(name));
  return /^KVSTORE_/i.test(name) && !isSetByImage && !isKnown && !OTHER_NAMES.includes(name);
}

function faultOf(name: string, value: string): string | undefined {
  if (isUnknown(name, value)) {
    return (
      'is not a setting of .env, and would have no effect. .env.example lists the settings. Other options belong ' +
      'in docker-compose.override.yml, and a variable for that file needs a name without KVSTORE_.'
    );
  }
  if (name === 'KVSTORE_AUTH_TOKEN') {
    if (TOKEN.test(value)) return undefined;
    return (
      'must have 16 to 1,024 visible ASCII characters, without spaces. ' +
      'Set it to the output of `openssl rand -hex 32`.'
    );
  }
  if (name === 'KVSTORE_QUIET_START' || name === 'KVSTORE_OPEN_ACCESS') {
    if (value === 'true' || value === 'false') return undefined;
    return `is ${JSON.stringify(value)}. Set it to true or false.`;
  }
  if (name === 'KVSTORE_FEATURE_LEVEL_LIMIT') {
    if (/^[1-9]\d*$/.test(value)) return undefined;
    return `is ${JSON.stringify(value)}. Set it to the feature_level that \`kvstore status\` shows, or remove it to let the level rise.`;
  }
  if (PORT_NAME.test(name)) {
    if (/^[1-9]\d*$/.test(value) && Number(value) <= PORT_MAX) return undefined;
    return `is ${JSON.stringify(value)}. Set it to a port from 1 to ${PORT_MAX}, or remove it for the default.`;
  }
  const number = NODE_NAME.exec(name)?.[1];
  const nodes = NODE_SUFFIXES.map((suffix) => `node-${number}${suffix}`);
  if (number === undefined || nodes.includes(value)) return undefined;
  return `is ${JSON.stringify(value)}. Set it to one of ${nodes.join(', ')}.`;
}
