/** audit: records of who did what, chained with an HMAC, sent to files, syslog and webhooks, and anchored in the store. */
export type { Anchor, AnchorStore } from './anchors.ts';
export type { AuditLog } from './audit-log.ts';
export { openAuditLog } from './open-audit-log.ts';
export { type AuditEvent, AuditKey } from './record.ts';
export { type Verdict, verifyFiles } from './verify.ts';
