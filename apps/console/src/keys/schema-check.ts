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

/** Without `text` nothing is checked. A key without a schema causes only one request. */
export function useSchemaCheck(
  { session, place }: KeyProps,
  text: string | undefined,
): SchemaCheck {
  const [check, setCheck] = useState<SchemaCheck>();
  const latest = useRef(text);
  latest.current = text;
  useEffect(() => {
    if (text === undefined || check?.hasSchema === false) return undefined;
    const validate = async (): Promise<void> => {
      // `check` is undefined before the first reply. The first request only asks whether the key
      // has a schema, and sends an empty value. The text is sent only if there is a schema.
      const request = {
        namespace: place.namespace,
        key: place.key,
        value: check === undefined ? '' : text,
      };
      // Ignore a failed request: this check is only a preview, and the value is validated again on
      // saving.
      const reply = await session.kv.call('SchemaValidate', request).catch(() => undefined);
      if (check === undefined)
        return setCheck(reply && { ...UNKNOWN, hasSchema: reply.has_schema === true });
      if (latest.current !== text) return;
      const { prefix = '', detail } = reply?.violation ?? {};
      const violation = detail && `Does not match the schema of "${prefix}": ${detail}`;
      setCheck({ hasSchema: reply?.has_schema ?? true, violation });
    };
    const timer = setTimeout(
      () => void validate().catch(reportError),
      check === undefined ? 0 : TYPING_PAUSE_MS,
    );
    return () => clearTimeout(timer);
  }, [text, check?.hasSchema]);
  return check ?? UNKNOWN;
}
