// Generated from proto/kvstore/v1/kvstore.proto by `npm run generate`: change that file instead.
/**
 * What an unset, null, empty or zero value means in a request. `enum Mark` in the proto describes
 * the marks, and this file is their one check: REST, gRPC, GraphQL and the command call it, and the
 * TypeScript client gets a generated copy. So it imports nothing.
 *
 * Invariant: a field that restricts a request is either absent or restricts it.
 */

/** `unset`: the field is named without a value, as by `undefined` or a GraphQL variable that is not set. */
type Blank = 'unset' | 'null' | 'empty' | '0';

/** The blank values that each mark refuses. Otherwise `unset` and `null` mean "not given". */
const REFUSED = {
  GUARD: ['unset', 'null', 'empty'],
  GUARD_MAY_BE_EMPTY: ['unset', 'null'],
  BOUND: ['unset', 'null', 'empty', '0'],
  LOWER_BOUND: ['unset', 'null', 'empty'],
  NAMESPACE: ['null', 'empty'],
  RIGHT: ['empty', '0'],
  REMOVABLE: [],
  EXPIRY: [],
} satisfies Record<string, readonly Blank[]>;

export type Mark = keyof typeof REFUSED;

/** The fields of a message that have a mark, or hold messages with marks. */
export type Marks = readonly {
  readonly name: string;
  readonly mark?: Mark | undefined;
  readonly members?: Marks | undefined;
}[];

type Fields = Readonly<Record<string, unknown>>;

/** `text` continues a sentence after the path of the field. */
type Fault = Readonly<{ field: string; text: string }>;

/**
 * Checks a request as it was written, before any default is filled in. Returns the first fault.
 * Values of a wrong type are left to the decoder.
 */
export function requestFault(marks: Marks, request: unknown): Fault | undefined {
  if (typeof request !== 'object' || request === null) return undefined;
  const { clear } = request as Fields;
  for (const { name, mark, members } of marks) {
    if (!Object.hasOwn(request, name) || (Array.isArray(clear) && clear.includes(name))) continue;
    const value = (request as Fields)[name];
    const fault = mark && valueFault(mark, value);
    if (fault !== undefined) return { field: name, text: fault };
    const innerFault = members && membersFault(members, value);
    if (innerFault !== undefined) return { ...innerFault, field: name + innerFault.field };
  }
  return undefined;
}

function membersFault(members: Marks, value: unknown): Fault | undefined {
  const items: readonly unknown[] = Array.isArray(value) ? value : [value];
  for (let at = 0; at < items.length; at++) {
    const fault = requestFault(members, items[at]);
    if (fault !== undefined)
      return { ...fault, field: `${items === value ? `[${at}]` : ''}.${fault.field}` };
  }
  return undefined;
}

/** Checks the value of a field that is named. The result continues a sentence after that name. */
export function valueFault(mark: Mark, value: unknown): string | undefined {
  const blank = blankOf(value);
  if (blank === undefined || !(REFUSED[mark] as readonly Blank[]).includes(blank)) return undefined;
  if (mark === 'NAMESPACE') return `is ${blank}: name a namespace, or leave it out`;
  const fault = `is ${blank}, so it would limit nothing: give it a value`;
  if (mark.endsWith('BOUND')) return `${fault}. Leave it out only if the other fields limit enough`;
  const removal = mark === 'RIGHT' ? '. To remove the restriction, list it in clear' : '';
  return `${fault}, or leave it out${removal}`;
}

export function blankOf(value: unknown): Blank | undefined {
  if (value === undefined) return 'unset';
  if (value === null) return 'null';
  if (value === 0) return '0';
  if (typeof value !== 'object') return value === '' ? 'empty' : undefined;
  const { length } = 'length' in value ? value : Object.keys(value);
  return length === 0 ? 'empty' : undefined;
}

export const OPERATION_MARKS: Readonly<Record<string, Marks>> = {
  Put: [{"name":"namespace","mark":"NAMESPACE"},{"name":"ttl_seconds","mark":"EXPIRY"},{"name":"conditions","mark":"GUARD","members":[{"name":"exists","mark":"GUARD"},{"name":"version","mark":"GUARD"},{"name":"mod_revision_in","mark":"GUARD"},{"name":"mod_revision_not_in","mark":"GUARD_MAY_BE_EMPTY"}]}],
  Get: [{"name":"namespace","mark":"NAMESPACE"}],
  Delete: [{"name":"namespace","mark":"NAMESPACE"},{"name":"conditions","mark":"GUARD","members":[{"name":"exists","mark":"GUARD"},{"name":"version","mark":"GUARD"},{"name":"mod_revision_in","mark":"GUARD"},{"name":"mod_revision_not_in","mark":"GUARD_MAY_BE_EMPTY"}]}],
  List: [{"name":"namespace","mark":"NAMESPACE"}],
  History: [{"name":"namespace","mark":"NAMESPACE"}],
  Revisions: [{"name":"namespace","mark":"NAMESPACE"}],
  IndexAdd: [{"name":"namespace","mark":"NAMESPACE"},{"name":"prefix","mark":"GUARD_MAY_BE_EMPTY"}],
  IndexQuery: [{"name":"namespace","mark":"NAMESPACE"}],
  Traverse: [{"name":"namespace","mark":"NAMESPACE"}],
  IndexGet: [{"name":"namespace","mark":"NAMESPACE"}],
  IndexRemove: [{"name":"namespace","mark":"NAMESPACE"}],
  Usage: [{"name":"namespace","mark":"NAMESPACE"}],
  Aggregate: [{"name":"namespace","mark":"NAMESPACE"}],
  HotKeys: [{"name":"only_namespace","mark":"NAMESPACE"}],
  SeriesAppend: [{"name":"namespace","mark":"NAMESPACE"},{"name":"samples","members":[{"name":"keep_others","mark":"GUARD"}]},{"name":"retention_seconds","mark":"EXPIRY"}],
  SeriesGet: [{"name":"namespace","mark":"NAMESPACE"}],
  SeriesDelete: [{"name":"namespace","mark":"BOUND"},{"name":"from","mark":"LOWER_BOUND"},{"name":"to","mark":"BOUND"}],
  Changes: [{"name":"only_namespace","mark":"NAMESPACE"}],
  SetTtl: [{"name":"namespace","mark":"NAMESPACE"},{"name":"ttl_seconds","mark":"EXPIRY"},{"name":"conditions","mark":"GUARD","members":[{"name":"exists","mark":"GUARD"},{"name":"version","mark":"GUARD"},{"name":"mod_revision_in","mark":"GUARD"},{"name":"mod_revision_not_in","mark":"GUARD_MAY_BE_EMPTY"}]}],
  Patch: [{"name":"namespace","mark":"NAMESPACE"},{"name":"ttl_seconds","mark":"EXPIRY"},{"name":"conditions","mark":"GUARD","members":[{"name":"exists","mark":"GUARD"},{"name":"version","mark":"GUARD"},{"name":"mod_revision_in","mark":"GUARD"},{"name":"mod_revision_not_in","mark":"GUARD_MAY_BE_EMPTY"}]}],
  DeleteRange: [{"name":"namespace","mark":"BOUND"},{"name":"prefix","mark":"LOWER_BOUND"},{"name":"start","mark":"LOWER_BOUND"},{"name":"end","mark":"BOUND"}],
  BatchPut: [{"name":"namespace","mark":"NAMESPACE"},{"name":"entries","members":[{"name":"ttl_seconds","mark":"EXPIRY"},{"name":"if_version","mark":"GUARD"}]}],
  BatchGet: [{"name":"namespace","mark":"NAMESPACE"}],
  BatchDelete: [{"name":"namespace","mark":"NAMESPACE"}],
  Transaction: [{"name":"namespace","mark":"NAMESPACE"},{"name":"operations","members":[{"name":"ttl_seconds","mark":"EXPIRY"},{"name":"conditions","mark":"GUARD_MAY_BE_EMPTY","members":[{"name":"if_version_match","mark":"GUARD"},{"name":"if_revision_match","mark":"GUARD"},{"name":"if_exists","mark":"GUARD"},{"name":"if_value_match","mark":"GUARD_MAY_BE_EMPTY"}]}]},{"name":"compare","mark":"GUARD_MAY_BE_EMPTY","members":[{"name":"op","mark":"GUARD"}]},{"name":"success","members":[{"name":"ttl_seconds","mark":"EXPIRY"},{"name":"conditions","mark":"GUARD_MAY_BE_EMPTY","members":[{"name":"if_version_match","mark":"GUARD"},{"name":"if_revision_match","mark":"GUARD"},{"name":"if_exists","mark":"GUARD"},{"name":"if_value_match","mark":"GUARD_MAY_BE_EMPTY"}]}]},{"name":"failure","members":[{"name":"ttl_seconds","mark":"EXPIRY"},{"name":"conditions","mark":"GUARD_MAY_BE_EMPTY","members":[{"name":"if_version_match","mark":"GUARD"},{"name":"if_revision_match","mark":"GUARD"},{"name":"if_exists","mark":"GUARD"},{"name":"if_value_match","mark":"GUARD_MAY_BE_EMPTY"}]}]},{"name":"if_unchanged","mark":"GUARD_MAY_BE_EMPTY","members":[{"name":"prefix","mark":"GUARD_MAY_BE_EMPTY"},{"name":"start","mark":"GUARD_MAY_BE_EMPTY"},{"name":"end","mark":"GUARD_MAY_BE_EMPTY"}]}],
  LeaseGrant: [{"name":"namespace","mark":"NAMESPACE"}],
  LeaseKeepAlive: [{"name":"namespace","mark":"NAMESPACE"}],
  LeaseGet: [{"name":"namespace","mark":"NAMESPACE"}],
  LockAcquire: [{"name":"namespace","mark":"NAMESPACE"}],
  LockGet: [{"name":"namespace","mark":"NAMESPACE"}],
  LockRelease: [{"name":"namespace","mark":"NAMESPACE"}],
  LeaseRevoke: [{"name":"namespace","mark":"NAMESPACE"}],
  SetRetention: [{"name":"age_seconds","mark":"REMOVABLE"},{"name":"revisions","mark":"REMOVABLE"}],
  QuotaSet: [{"name":"namespace","mark":"NAMESPACE"},{"name":"keys","mark":"REMOVABLE"},{"name":"bytes","mark":"REMOVABLE"}],
  QuotaGet: [{"name":"namespace","mark":"NAMESPACE"}],
  QuotaDelete: [{"name":"namespace","mark":"NAMESPACE"}],
  FolderQuotaSet: [{"name":"namespace","mark":"NAMESPACE"},{"name":"prefix","mark":"LOWER_BOUND"},{"name":"keys","mark":"REMOVABLE"},{"name":"bytes","mark":"REMOVABLE"}],
  FolderQuotaGet: [{"name":"namespace","mark":"NAMESPACE"}],
  FolderQuotaDelete: [{"name":"namespace","mark":"NAMESPACE"},{"name":"prefix","mark":"LOWER_BOUND"}],
  SchemaSet: [{"name":"namespace","mark":"NAMESPACE"},{"name":"prefix","mark":"GUARD_MAY_BE_EMPTY"},{"name":"if_version","mark":"GUARD"}],
  SchemaGet: [{"name":"namespace","mark":"NAMESPACE"}],
  SchemaList: [{"name":"namespace","mark":"NAMESPACE"}],
  SchemaCheck: [{"name":"namespace","mark":"NAMESPACE"}],
  SchemaValidate: [{"name":"namespace","mark":"NAMESPACE"}],
  SchemaValidateBatch: [{"name":"namespace","mark":"NAMESPACE"}],
  SchemaDelete: [{"name":"namespace","mark":"NAMESPACE"},{"name":"prefix","mark":"GUARD_MAY_BE_EMPTY"}],
  SinkAdd: [{"name":"only_namespace","mark":"BOUND"},{"name":"prefix","mark":"LOWER_BOUND"}],
  MirrorFollow: [{"name":"dry_run","mark":"GUARD"}],
  MirrorDemote: [{"name":"if_cluster","mark":"GUARD"}],
  MirrorPromote: [{"name":"dry_run","mark":"GUARD"}],
  ActiveAdd: [{"name":"namespace","mark":"NAMESPACE"}],
  ActiveRemove: [{"name":"namespace","mark":"NAMESPACE"}],
  Restore: [{"name":"time","mark":"BOUND"},{"name":"revision","mark":"BOUND"},{"name":"backup","mark":"BOUND"},{"name":"only_namespace","mark":"BOUND"},{"name":"prefix","mark":"LOWER_BOUND"},{"name":"expected_plan","mark":"GUARD"}],
  RestorePreview: [{"name":"time","mark":"BOUND"},{"name":"revision","mark":"BOUND"},{"name":"backup","mark":"BOUND"},{"name":"only_namespace","mark":"BOUND"},{"name":"prefix","mark":"LOWER_BOUND"},{"name":"expected_plan","mark":"GUARD"}],
  RoleSet: [{"name":"if_exists","mark":"GUARD"}],
  LimitSet: [{"name":"namespace","mark":"NAMESPACE"},{"name":"requests_per_second","mark":"RIGHT"},{"name":"bytes_per_second","mark":"RIGHT"}],
  UserSet: [{"name":"roles","mark":"REMOVABLE"},{"name":"namespace_prefix","mark":"RIGHT"},{"name":"namespaces","mark":"RIGHT"},{"name":"requests_per_second","mark":"RIGHT"},{"name":"bytes_per_second","mark":"RIGHT"},{"name":"watches","mark":"RIGHT"},{"name":"if_exists","mark":"GUARD"}],
};
