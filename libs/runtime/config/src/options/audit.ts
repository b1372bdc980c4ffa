/** The options of the audit log. */
import {
  auditEvents,
  mappingList,
  durationUpToOneDay,
  oneOf,
  optionalRow,
  row,
  secretRow,
  inSection,
} from '@kvstore/options';

export const auditOptions = {
  auditEnabled: {
    ...optionalRow(
      'audit_enabled',
      oneOf(['true', 'false']),
      'Whether a gateway keeps an audit log; unset: true if `audit.destinations` is set.',
    ),
    ...inSection('audit', 'enabled'),
  },
  auditEvents: {
    ...row(
      'audit_events',
      auditEvents,
      'authentication_failure,authorization_failure,admin_operations',
      'Kinds of event that the audit log records. `data_access` adds every request that accesses keys.',
    ),
    ...inSection('audit', 'events'),
  },
  auditDestinations: {
    ...optionalRow(
      'audit_destinations',
      mappingList,
      'Destinations of audit records: a list of `{type: file, path}`, `{type: syslog, address}` and `{type: webhook, url, headers}`.',
    ),
    ...inSection('audit', 'destinations'),
  },
  auditKey: {
    ...secretRow(
      'audit_key',
      'HMAC key for audit records, which `kvstore audit verify` needs; unset: the cluster secret.',
    ),
    ...inSection('audit', 'key'),
  },
  auditAnchorInterval: {
    ...row(
      'audit_anchor_interval',
      durationUpToOneDay,
      '1m',
      'Interval at which the latest audit record is checkpointed in the store. Only the removal of later records can go unnoticed.',
    ),
    ...inSection('audit', 'anchor_interval'),
  },
} as const;
