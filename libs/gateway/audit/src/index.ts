/**
 * audit: records of who did what, chained with an HMAC, sent to files, syslog and webhooks, and
 * anchored (the latest HMAC is saved) in the store.
 */
export type { Anchor, AnchorStore } from './anchors.ts';
export type { AuditLog, AuditRecorder } from './audit-log.ts';
export { AuditRelay, serveAuditRelays } from './relay.ts';
export { openAuditLog } from './open-audit-log.ts';
export { type AuditEvent, AuditKey } from './record.ts';
export { type Verdict, verifyFiles } from './verify.ts';
