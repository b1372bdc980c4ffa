/** The clusters in which alerts are recorded, as flags of `npm run cluster`. */
export const THREE_NODES = ['--layout', 'nodes'];
export const ONE_NODE = [...THREE_NODES, '--nodes', '1'];
/** With a nats-server the backup service is a process, which can be stopped by itself. */
export const ONE_NODE_AND_BACKUP = [...ONE_NODE, '--nats', '1'];
