/** The remedies for a node that cannot take part under its name. */
import { isInCompose, isLaunchedByStart, type NodeId } from '@kvstore/std';

/** The remedy if the node's name belongs to a disk that the node no longer has. */
export function howToReplace(node: NodeId, env: NodeJS.ProcessEnv = process.env): string {
  // `isLaunchedByStart` is true if the node was launched by `kvstore start`.
  const generalRemedy = isLaunchedByStart(env)
    ? `start it with another --data-dir, --join and --replace-member ${node}`
    : `start it under a name that was never used: kvstore node with --replace-member ${node} then replaces the old member; for separate services, add the new member and remove the old one`;
  return `give the member its own data directory back, or ${renameInCompose(node, env) ?? generalRemedy}`;
}

/** The remedy if the node's name was removed from the cluster. */
export function howToReturn(node: NodeId, env: NodeJS.ProcessEnv = process.env): string {
  return (
    renameInCompose(node, env) ??
    'start it under a name that was never used, and add that name as a member'
  );
}

/**
 * Under Docker Compose, returns the advice to switch to the node's next name. docker-compose.yml
 * allows four names per node, such as node-2, node-2b, node-2c and node-2d. Returns undefined
 * outside Compose, or if no name is left.
 */
function renameInCompose(node: NodeId, env: NodeJS.ProcessEnv): string | undefined {
  // `letter` is empty for a node's first name. It is undefined if the name does not match, as with
  // the last name, which ends in `d`.
  const [, number, letter] = /^node-([1-3])([bc]?)$/.exec(node) ?? [];
  if (!isInCompose(env) || letter === undefined) return undefined;
  const next = { '': 'b', b: 'c', c: 'd' }[letter];
  return `set KVSTORE_NODE_${number}=node-${number}${next} in .env, and run docker compose up --detach --wait`;
}
