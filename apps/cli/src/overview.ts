/** The output of `kvstore --help`: every command, grouped by task, with the most used ones first. */
const GROUPS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  Keys: {
    get: 'prints the value of a key',
    put: 'writes keys',
    patch: 'changes members of a JSON value',
    del: 'deletes keys',
    ls: 'lists keys',
    watch: 'prints each change of keys, or starts a program for it',
    incr: 'adds to an integer, and prints the sum',
    ttl: 'shows or changes when a key expires',
    history: 'lists the versions of a key, or the revisions of a prefix',
    txn: 'runs several operations as one transaction',
    apply: 'makes a prefix match a folder of files, in one revision',
    import: 'imports keys from a file',
    export: 'prints keys with their values and metadata, for import',
  },
  'Run a store': {
    start: 'starts one node, with its data in ./data',
    cluster: 'starts and manages several nodes on this machine',
    status: 'shows the members, the leader, the revision and the sizes',
    metrics: 'shows the requests and the load of the last minute',
    advise: 'recommends changes to the configuration',
  },
  'Coordinate programs': {
    lock: 'runs a program while holding a lock',
    lease: 'manages leases, whose keys expire together',
    queue: 'shows the queues of jobs, and retries or discards dead jobs',
    env: 'starts a program with keys as its environment variables',
  },
  'Query and check data': {
    index: 'finds keys by JSON fields or tags, and manages their indexes',
    schema: 'requires the values under a prefix to match a JSON Schema',
    series: 'writes and reads time series',
    traverse: 'follows the edges of a graph',
    aggregate: 'counts and sums a field of JSON values',
    du: 'shows the largest folders and keys',
    top: 'shows the keys that were used most in the last minute',
    namespaces: 'lists the namespaces and their sizes',
  },
  'History and change feeds': {
    revert: 'puts a prefix back as it was at a revision or a time',
    changes: 'reads a page of the changes after a cursor',
    sink: 'delivers changes to NATS, Kafka or a webhook',
    retention: 'shows or sets how much history is kept',
    compact: 'drops the history before a revision',
  },
  'Security and limits': {
    user: 'manages users and how they log in',
    role: 'manages roles and their permissions',
    whoami: 'shows who you are, and what you may do',
    limit: 'limits the request rate of a namespace',
    quota: 'limits the keys and bytes of a namespace or folder',
    'work-limit': 'limits what one transaction or lease may write',
    certificates: 'creates a certificate authority, and certificates for TLS',
    encryption: 'shows the state of encryption at rest, or encrypts all data again',
    audit: 'checks audit files for changed or missing records',
  },
  'Backups and recovery': {
    backup: 'makes, verifies and restores the backups of a running store',
    restore: 'creates the data directory of a new node from a backup',
    recover: 'turns a surviving node into a new cluster when most nodes are lost',
  },
  'Clusters on several machines': {
    configure: 'writes the configuration of each machine',
    init: 'initializes a new store on nodes that are waiting for it',
    member: 'lists and changes the members of the cluster',
    invite: 'prints a name for a new node, and what it needs to connect',
    leader: 'transfers the leadership to another member',
    operator: 'scales, repairs and upgrades a cluster in Kubernetes',
  },
  Regions: {
    mirror: 'sets up a standby region, and switches to it',
    failover: 'shows the state of automated failover',
    active: 'manages the namespaces in which two regions accept writes',
  },
  'Processes of a cluster': {
    node: 'runs consensus, storage and a gateway in one process',
    consensus: 'runs the service that orders writes',
    storage: 'runs the service that keeps the data and answers reads',
    gateway: 'runs the service for REST, gRPC and GraphQL',
    'backup-service': 'runs the service that makes and verifies backups',
  },
  Other: {
    docs: 'prints a page of the manual, or lists the pages',
    call: 'runs any operation of the API, with its fields as JSON',
    completion: 'prints the completion script for bash, zsh or fish',
  },
};

const NAME_WIDTH = 16;

export function overview(): string {
  const lines = ['Usage: kvstore COMMAND [options]'];
  for (const [title, commands] of Object.entries(GROUPS)) {
    lines.push('', title);
    for (const [name, text] of Object.entries(commands))
      lines.push(`  ${name.padEnd(NAME_WIDTH)}${text}`);
  }
  lines.push(
    '',
    'Commands connect to http://127.0.0.1:8080. Name another server with --endpoints, and its token with --token-file.',
    'kvstore COMMAND --help lists its options or subcommands. kvstore --version prints the version.',
  );
  return `${lines.join('\n')}\n`;
}
