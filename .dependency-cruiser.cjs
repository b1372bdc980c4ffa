/** The layers of ARCHITECTURE.md: imports go strictly downward. */
const layers = [
  ['std'],
  ['raft', 'lsm', 'state-machine', 'outbound', 'options', 'files', 'system'],
  ['contract', 'api', 'encryption'],
  ['sequencer', 'replica', 'cluster-client'],
  ['disk', 'sqlite', 'bus', 'event-log', 'grpc'],
  ['backup'],
  ['http1'],
  ['lifecycle'],
  ['config', 'identity', 'metrics', 'tls', 'tracing'],
  ['process', 'audit'],
  ['nest-kit', 'service'],
];
/** A pattern for the folders of these libraries, in a group or directly in `libs`. */
const anyOf = (libs) => `libs/(?:[^/]+/|)(?:${libs.join('|')})/`;
const above = (layer) => `^(apps/|libs/testing/|${anyOf(layers.slice(layer).flat())})`;
const PACKAGE = 'apps/[^/]+|libs/(?:backup|features|testing|[^/]+/[^/]+)';
const TEST = '[.](test|test-support)[.]ts$';

/** A lib may import layers below its own; of its own layer only itself. */
const noUpwardLayer = layers.flatMap((libs, layer) =>
  libs.map((lib) => ({
    name: `no-upward-layer-${lib}`,
    comment: `${lib} may import only the layers below it`,
    severity: 'error',
    from: { path: `^${anyOf([lib])}src`, pathNot: TEST },
    to: { path: above(layer), pathNot: `^${anyOf([lib])}` },
  })),
);

/** The folders of `libs`, from the bottom up. */
const groups = [
  'platform',
  'model',
  'consensus',
  'storage',
  'messaging',
  'runtime',
  'gateway',
  'backup',
  'features',
];

const noUpwardGroup = groups.map((group, place) => ({
  name: `no-upward-group-${group}`,
  comment: `${group} may import only the groups below it`,
  severity: 'error',
  from: { path: `^libs/${group}/`, pathNot: TEST },
  to: { path: '^libs/', pathNot: `^libs/(${groups.slice(0, place + 1).join('|')})/` },
}));

/** The folders of the TypeScript client, from the bottom up (`clients/typescript/DESIGN.md`). */
const clientLayers = [
  ['gen', 'runtime', 'states'],
  ['model'],
  ['http'],
  ['calls'],
  ['keys', 'queries'],
  ['live'],
  ['collections', 'coordination'],
  ['config'],
];
const clientFolders = (folders) => `^clients/typescript/src/(${folders.join('|')})/`;

const noUpwardClientFolder = clientLayers.flatMap((folders, layer) =>
  folders.map((folder) => ({
    name: `no-upward-client-${folder}`,
    comment: `${folder} may import only the folders below it`,
    severity: 'error',
    from: { path: clientFolders([folder]) },
    to: { pathNot: clientFolders([folder, ...clientLayers.slice(0, layer).flat()]) },
  })),
);

/** The parts of the features that import only the lowest layers (`libs/features/DESIGN.md`), with their lists. */
const APPLY = '^libs/features/src/(apply[.]ts$|[^/]+/apply/)';
const OPTIONS = '^libs/features/src/(options|[^/]+/options)[.]ts$';

const featureRules = [
  {
    name: 'core-knows-no-feature',
    comment: 'the apps pass the lists of the features down to the libraries',
    severity: 'error',
    from: {
      path: '^libs/',
      pathNot: [TEST, '^libs/(features|testing)/'],
    },
    to: { path: '^libs/features/' },
  },
  {
    name: 'apply-is-pure',
    comment: 'it is a part of the state machine, and a storage loads it without the API',
    severity: 'error',
    from: { path: APPLY, pathNot: TEST },
    to: { pathNot: [APPLY, '^libs/(platform/std|model/state-machine)/'] },
  },
  {
    name: 'options-stand-alone',
    comment: 'every process loads the options of all features',
    severity: 'error',
    from: { path: OPTIONS },
    to: { pathNot: [OPTIONS, '^libs/platform/(std|options)/'] },
  },
  {
    name: 'storage-loads-no-api',
    severity: 'error',
    from: {
      path: '^(apps/storage/|libs/features/src/(storage|[^/]+/storage)[.]ts$)',
      pathNot: TEST,
    },
    to: { path: '^libs/(gateway/service/|features/src/(api[.]ts$|[^/]+/(api|worker)/))' },
  },
  {
    name: 'no-upward-layer-features',
    severity: 'error',
    from: { path: '^libs/features/', pathNot: TEST },
    to: { path: '^(apps|libs/gateway/nest-kit)/' },
  },
];

/** A feature may import the features of lower layers. One that is not listed may import none. */
const featureLayers = [
  ['feed'],
  ['quotas'],
  ['indexes', 'schemas'],
  ['regions'],
  ['sinks', 'etcd'],
];
const FEATURE = '^libs/features/src/([^/]+)/';
const featureFolder = (name) => `^libs/features/src/${name}/`;

const betweenFeatures = [
  {
    name: 'features-meet-at-an-index',
    comment: 'a feature imports another only through the index.ts of a part',
    severity: 'error',
    from: { path: FEATURE },
    to: {
      path: FEATURE,
      pathNot: [featureFolder('$1'), `${FEATURE}(apply|api|worker)/index[.]ts$`],
    },
  },
  ...featureLayers.flatMap((features, layer) =>
    features.map((feature) => ({
      name: `no-upward-feature-${feature}`,
      comment: `${feature} may import only the features below it, so that there is no circle`,
      severity: 'error',
      from: { path: featureFolder(feature) },
      to: {
        path: FEATURE,
        pathNot: [feature, ...featureLayers.slice(0, layer).flat()].map(featureFolder),
      },
    })),
  ),
  {
    name: 'unlisted-feature-stands-alone',
    comment: 'a feature that imports another needs a place in featureLayers',
    severity: 'error',
    from: { path: FEATURE, pathNot: featureLayers.flat().map(featureFolder) },
    to: { path: FEATURE, pathNot: featureFolder('$1') },
  },
];

module.exports = {
  forbidden: [
    { name: 'no-circular', severity: 'error', from: {}, to: { circular: true } },
    {
      name: 'not-resolvable',
      severity: 'error',
      from: {},
      // It has types alone, which the compiler finds.
      to: { couldNotResolve: true, pathNot: '^kubernetes-types/' },
    },
    ...noUpwardGroup,
    ...noUpwardClientFolder,
    ...noUpwardLayer,
    ...featureRules,
    ...betweenFeatures,
    {
      name: 'core-is-pure',
      comment: 'the cores know no platform and no package',
      severity: 'error',
      from: { path: '^libs/[^/]+/(std|raft|lsm|state-machine)/src', pathNot: TEST },
      to: {
        // The checksums are pure functions.
        pathNot: 'node_modules/hash-wasm/|^(node:|)zlib$',
        dependencyTypes: [
          'core',
          'npm',
          'npm-dev',
          'npm-no-pkg',
          'npm-unknown',
          'npm-peer',
          'npm-optional',
        ],
      },
    },
    {
      name: 'nest-only-above-nest-kit',
      severity: 'error',
      from: { path: '^libs/', pathNot: '^libs/(gateway/nest-kit|testing)/' },
      to: { path: '(^|node_modules/)@nestjs/' },
    },
    {
      name: 'service-knows-no-protocol',
      comment: 'decoding and encoding belong to the folders of apps/gateway',
      severity: 'error',
      from: { path: '^libs/(gateway/service/src|features/src/[^/]+/api)/', pathNot: TEST },
      to: {
        path: '^(libs/gateway/(http1|grpc)/|(node:)?http[s2]?$)|(^|node_modules/)(graphql|ws)/',
      },
    },
    {
      name: 'http1-is-plain',
      comment: 'the hot edge knows no framework, no problem document and no key',
      severity: 'error',
      from: { path: '^libs/gateway/http1/src/', pathNot: TEST },
      to: { pathNot: '^libs/(gateway/http1|platform/std)/src/', dependencyTypesNot: ['core'] },
    },
    {
      name: 'clients-stand-alone',
      comment: 'a client is installed without the store, and runs in browsers',
      severity: 'error',
      from: { path: '^clients/[^/]+/src/', pathNot: [TEST, '^clients/typescript/src/adapters/'] },
      to: { pathNot: '^clients/' },
    },
    {
      name: 'libs-import-no-client',
      comment: 'a restore shares the rule for two states with revert, and nothing else of a client',
      severity: 'error',
      from: { path: '^libs/', pathNot: [TEST, '^libs/testing/'] },
      to: { path: '^clients/', pathNot: '^clients/typescript/src/states/index[.]ts$' },
    },
    {
      name: 'adapters-are-apart',
      comment: 'who installs the client alone has none of the libraries that they are for',
      severity: 'error',
      from: { path: '^clients/typescript/src/', pathNot: '^clients/typescript/src/adapters/' },
      to: { path: '^clients/typescript/src/adapters/' },
    },
    {
      name: 'only-sqlite-touches-the-driver',
      severity: 'error',
      from: { path: '^(libs|apps)/', pathNot: '^libs/storage/sqlite/' },
      to: { path: '(^|node_modules/)(better-sqlite3|typeorm)/' },
    },
    {
      name: 'testing-stays-in-tests',
      severity: 'error',
      from: {
        path: '^(libs|apps)/',
        pathNot: ['^libs/testing/', '^apps/[^/]+/test-support/', TEST],
      },
      to: { path: '^libs/testing/' },
    },
    {
      name: 'no-deep-imports',
      severity: 'error',
      // The tests of a feature use the test support and the stored formats of the core.
      from: { path: `^(${PACKAGE})/`, pathNot: `^libs/features/.*${TEST}` },
      to: {
        path: '^(libs|apps)/[^/]+/',
        pathNot: [
          '^$1/',
          `^(${PACKAGE})/src/index[.]ts$`,
          '^libs/features/src/([^/]+|[^/]+/(apply|api|worker)/index)[.]ts$',
          // Separate entry points, so that only their users load pino, the ASN.1 schemas, and the clients of JWT and LDAP.
          // `lifecycle/entry` runs before anything else is loaded.
          '^libs/platform/(lifecycle/src/(logs|entry)|system/src/ports|tls/src/authority)/index[.]ts$',
          '^libs/gateway/identity/src/(password-hash|token-claims)[.]ts$',
          // A standby checks its destination without loading the backup service.
          '^libs/backup/src/identity/standby-check[.]ts$',
        ],
      },
    },
    {
      name: 'apps-know-no-other-app',
      comment: 'standalone and node compose the others by their entry modules',
      severity: 'error',
      from: { path: '^apps/([^/]+)/', pathNot: '^apps/(standalone|node)/' },
      to: { path: '^apps/', pathNot: '^apps/$1/' },
    },
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.base.json' },
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '(^|/)dist/' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['kvstore-source', 'import', 'node', 'default', 'types'],
      extensions: ['.ts', '.tsx', '.js', '.json'],
    },
  },
};
