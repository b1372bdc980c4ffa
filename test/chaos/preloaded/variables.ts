/** Gives the processes of each node variables of their own, as those of several machines have them. `PRELOADED` names them by node. */
const { PRELOADED = '{}', KVSTORE_NODE_ID = '' } = process.env;
const variables = JSON.parse(PRELOADED) as Record<string, Record<string, string>>;
Object.assign(process.env, variables[KVSTORE_NODE_ID]);
