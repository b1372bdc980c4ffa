/** The rule `rights`: no caller sees or changes what its rights forbid, or is refused what they allow. */
import { type Call, type Claim, type History, overlaps, type Violation } from '../history.ts';
import { reads, type Rights } from '../people.ts';
import { isRead } from './claims.ts';
import type { Placed } from './placement.ts';

type Access = Pick<Call, 'person' | 'needs' | 'call' | 'return'>;

export function rightsViolations(
  { calls, watches, suspensions }: History,
  rights: Rights,
  placed: readonly Placed[],
): Violation[] {
  const allows = ({ person, needs }: Access, isSuspended: boolean) =>
    needs.every((need) => rights.allows(person, need, { isSuspended }));
  const isAllowed = (access: Access) =>
    allows(
      access,
      suspensions.some(({ possible }) => overlaps(possible, access.call, access.return)),
    );
  const isForbidden = (access: Access) =>
    !allows(
      access,
      suspensions.some(({ certain }) => certain.from < access.call && access.return < certain.to),
    );

  const violations: Violation[] = [];
  const report = (reason: string, call: Call) =>
    violations.push({ rule: 'rights', reason, calls: [call] });
  for (const call of calls) {
    // A batch succeeds even if each of its items is refused.
    if (call.code === 'OK' && call.name.startsWith('Batch')) continue;
    const isAnswered = call.code === 'OK' || call.answerCodes.includes(call.code);
    if (isAnswered && isForbidden(call)) report('a forbidden call was answered', call);
    // The refusal to create an existing key is an answer, which its claim checks.
    if (call.code === 'PERMISSION_DENIED' && !isAnswered && isAllowed(call)) {
      report('an allowed call was refused', call);
    }
  }
  const writes = placed.filter(({ claim }) => !isRead(claim));
  const writers = new Map(
    writes.filter(({ isCertain }) => isCertain).map((each) => [each.revision, each.claim.call]),
  );
  for (const { caller, person, messages } of watches) {
    for (const { time, events } of messages) {
      for (const { key, entry } of events) {
        const writer = writers.get(entry.modRevision);
        const access = { person, needs: [reads(key)], call: writer?.call ?? 0, return: time };
        if (!isForbidden(access)) continue;
        const reason = `a watch delivered a forbidden key: ${key} to ${caller}`;
        violations.push({ rule: 'rights', reason, calls: writer ? [writer] : [] });
      }
    }
  }
  return violations;
}

/** A forbidden write must have no effect, even if its refusal was lost. */
export function withLostRefusals(claims: readonly Claim[], rights: Rights): Claim[] {
  return claims.map((claim) => {
    const { person, needs } = claim.call;
    const isForbidden = needs.some((need) => !rights.allows(person, need));
    return claim.answer === 'unknown' && isForbidden ? { ...claim, answer: 'refused' } : claim;
  });
}
