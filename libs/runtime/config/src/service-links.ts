/**
 * Recognizes the environment variables that Kubernetes adds to a pod for each Service of its
 * namespace. Docker adds similar ones for each container link (`--link`), which is what "link"
 * means in this file.
 *
 * The names of these variables begin with the name of the Service. A Service called
 * `kvstore-gateway` produces `KVSTORE_GATEWAY_SERVICE_HOST`, `KVSTORE_GATEWAY_PORT` and
 * `KVSTORE_GATEWAY_PORT_8080_TCP_ADDR`, which are not KVStore options. A Service called
 * `kvstore-http` produces `KVSTORE_HTTP_PORT`, which collides with an option.
 */
import type { ValueFault } from './value-fault.ts';

/** Name patterns that identify a Service or link variable, whatever its value. */
const NAMES = [
  /_SERVICE_(HOST|PORT(_[A-Z0-9_]+)?)$/,
  /_PORT_\d{1,5}_(TCP|UDP|SCTP)(_[A-Z_]+)?$/,
  /^KVSTORE_([A-Z0-9_]+_)?ENV_/,
];

/**
 * Matches the value in `KVSTORE_GATEWAY_PORT=tcp://10.0.0.1:80`. With a plain port number, the
 * variable is a mistyped option.
 */
const ADDRESS = /^(tcp|udp|sctp):\/\//;
/** Matches the value that a Docker link sets, as in `KVSTORE_GATEWAY_NAME=/shop/kvstore-gateway`. */
const LINK = /^\/[^/]+\/[^/]+$/;

/** Whether an unknown variable was set by a Service or a link. */
export function isServiceLinkVariable(variable: string, value: string): boolean {
  return NAMES.some((form) => form.test(variable)) || hasServiceLinkValue(variable, value);
}

/**
 * Explains an option value that came from a Service or link rather than the user. Returns undefined
 * for any other value.
 */
export function serviceLinkFault(variable: string, value: string): ValueFault | undefined {
  if (!hasServiceLinkValue(variable, value)) return undefined;
  const service = variable
    .replace(/_(PORT|NAME)$/, '')
    .toLowerCase()
    .replaceAll('_', '-');
  return {
    message:
      `${variable} has the value ${JSON.stringify(value)}, which Kubernetes sets for a Service ` +
      `(or Docker for a link) called ${service}`,
    remedy:
      "Set enableServiceLinks: false in the pod's spec, or give the Service or link another name.",
  };
}

function hasServiceLinkValue(variable: string, value: string): boolean {
  if (variable.endsWith('_PORT')) return ADDRESS.test(value);
  return variable.endsWith('_NAME') && LINK.test(value);
}
