/** A badge for the health of a member's consensus and storage services, shared by all views. */
import { Badge } from '../parts/controls.tsx';
import { faultOf, type Member } from './needs.ts';

export function Health({ of: member }: { of: Member | undefined }) {
  if (member === undefined) return <Badge level="faint">unknown</Badge>;
  const fault = faultOf(member);
  return <Badge level={fault ? 'critical' : 'ok'}>{fault ?? 'healthy'}</Badge>;
}
