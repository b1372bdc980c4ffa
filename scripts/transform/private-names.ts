/**
 * Turns `#name` into the property `$name`. Why: Maglev, which compiles most of a request's code, writes private fields through
 * a generic inline cache and calls private getters through the runtime.
 */
import {
  type BinaryExpression,
  type Class,
  type PrivateInExpression,
  type Program,
  Visitor,
} from 'oxc-parser';
import type { Edit } from './edits.ts';

/** Libraries that run for every request. They log none of their objects. */
export const HOT_LIBRARIES =
  /^libs\/(std|raft|lsm|state-machine|features\/src\/\w+\/apply|contract|api|sequencer|replica|cluster-client|disk|bus|grpc|http1|metrics)\//;

/** A module stays as it is if it has a `#name in object`, or a subclass with private names, which could collide with those of its base. */
export function privateNamesAsProperties(program: Program): Edit[] {
  const edits: Edit[] = [];
  let needsPrivateNames = false;
  const checkClass = ({ superClass, body }: Class): void => {
    const hasPrivateNames = body.body.some(
      (member) => 'key' in member && member.key.type === 'PrivateIdentifier',
    );
    if (superClass !== null && hasPrivateNames) needsPrivateNames = true;
  };
  new Visitor({
    ClassDeclaration: checkClass,
    ClassExpression: checkClass,
    BinaryExpression({ left }: BinaryExpression | PrivateInExpression) {
      if (left.type === 'PrivateIdentifier') needsPrivateNames = true;
    },
    PrivateIdentifier({ start, end, name }) {
      edits.push({ start, end, text: `$${name}` });
    },
  }).visit(program);
  return needsPrivateNames ? [] : edits;
}
