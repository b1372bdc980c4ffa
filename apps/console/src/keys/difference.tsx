/** Shows how two states of a key differ, once the editor's script has loaded. */
import { useLoaded } from '../parts/hooks.ts';
import { StateDifference, type States } from './state-difference.tsx';
import { loadEditor } from './value-editor.tsx';

export function Difference(props: States & { readonly isCompact?: boolean }) {
  const { value: editor } = useLoaded(loadEditor, []);
  return editor ? <StateDifference {...props} diffLines={editor.diffLines} /> : null;
}
