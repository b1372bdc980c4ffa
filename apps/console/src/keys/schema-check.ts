/**
 * Checks the text of the editor against the schemas of its key while the user types. The gateway
 * validates the text, just as it would for a write.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { KeyProps } from './editing.ts';

export interface SchemaCheck {
  readonly hasSchema: boolean;
  readonly violation: string | undefined;
}

const UNKNOWN: SchemaCheck = { hasSchema: false, violation: undefined };
const TYPING_PAUSE_MS = 300;

/**
 * Runs in two phases:
 *   1. While `check` is undefined, an immediate request asks only whether the key has a schema.
 *   2. The reply sets `check`, which reruns the effect. If there is a schema, the text is validated
 *      after each pause in typing. Otherwise no more requests are sent.
 *
 * Without `text` nothing is checked.
 */
export function useSchemaCheck(
  { session, place }: KeyProps,
  text: string | undefined,
): SchemaCheck {
  const [check, setCheck] = useState<SchemaCheck>();
  const latestText = useRef(text);
  latestText.current = text;
  useEffect(() => {
    if (text === undefined || check?.hasSchema === false) return undefined;
    // Ignore a failed request: this check is only a preview, and the value is validated again on
    // saving.
    const askGateway = (value: string) =>
      session.kv
        .call('SchemaValidate', { namespace: place.namespace, key: place.key, value })
        .catch(() => undefined);
    const detectSchema = async (): Promise<void> => {
      // Any value will do, because only `has_schema` is read.
      const reply = await askGateway('');
      setCheck(reply && { hasSchema: reply.has_schema === true, violation: undefined });
    };
    const validateText = async (): Promise<void> => {
      const reply = await askGateway(text);
      const hasTypedSince = latestText.current !== text;
      if (hasTypedSince) return;
      const { prefix = '', detail } = reply?.violation ?? {};
      const violation = detail && `Does not match the schema of "${prefix}": ${detail}`;
      setCheck({ hasSchema: reply?.has_schema ?? true, violation });
    };
    const timer =
      check === undefined
        ? setTimeout(() => void detectSchema().catch(reportError), 0)
        : setTimeout(() => void validateText().catch(reportError), TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [text, check?.hasSchema]);
  return check ?? UNKNOWN;
}
