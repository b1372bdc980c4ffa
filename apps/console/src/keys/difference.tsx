/** Shows the diff of two texts, once the editor's script has loaded. */
import { useLoaded } from '../parts/hooks.ts';
import { LineDifference, type Texts } from './line-difference.tsx';
import { loadEditor } from './value-editor.tsx';

export function Difference(texts: Texts) {
  const { value: editor } = useLoaded(loadEditor, []);
  return editor ? <LineDifference {...texts} diffLines={editor.diffLines} /> : null;
}
