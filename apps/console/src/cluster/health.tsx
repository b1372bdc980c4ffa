/** Shows the problems that the gateway has listed in the status. */
import type { ReplyOf } from '@kvstore/client';
import { Badge, Message } from '../parts/controls.tsx';

type Status = ReplyOf<'Status'>;

export function Problems({ status: { problems = [] } }: { status: Status }) {
  return (
    <div role="status">
      {problems.map(({ level, code, member, text, remedy }) => (
        <p class={`notice ${level}`}>
          <strong>{level}</strong> [{code}]{' '}
          <Message text={`${member ? `${member}: ` : ''}${text}. ${remedy}`} />
        </p>
      ))}
    </div>
  );
}

/** A badge for the health of a member's consensus and storage. */
export function Health({ node, status }: { node: string | undefined; status: Status | undefined }) {
  const faults = faultsOf(node, status);
  if (faults === undefined) return <Badge level="faint">unknown</Badge>;
  if (faults.length === 0) return <Badge level="ok">healthy</Badge>;
  return <Badge level="critical">{faults.map(({ text }) => text).join('; ')}</Badge>;
}

/** Undefined if the status does not cover this member, or has no list of problems. */
export function faultsOf(
  node: string | undefined,
  { groups, problems }: Status = {},
): Status['problems'] {
  if (groups?.[0]?.members?.some((each) => each.node === node) !== true) return undefined;
  return problems?.filter(({ member, services = [] }) => member === node && services.length > 0);
}
