/** The text editor for values. Its code is large, so it is loaded when the first value is opened. */
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Editor, EditorContent } from '../editor/code-mirror.ts';
import type { EditorModule } from '../editor/main.ts';
import { loadScript } from '../parts/load-script.ts';

export const loadEditor = () => loadScript<EditorModule>('editor');

interface ValueEditorProps extends EditorContent {
  readonly module: EditorModule;
  readonly onInput: (text: string) => void;
}

export function ValueEditor({ module, onInput, ...content }: ValueEditorProps) {
  const host = useRef<HTMLDivElement>(null);
  const editor = useRef<Editor>(null);
  const listener = useRef(onInput);
  listener.current = onInput;
  useLayoutEffect(() => {
    editor.current = module.createEditor(host.current as HTMLElement, (it) => listener.current(it));
    return editor.current.destroy;
  }, []);
  // Pass the props to the editor synchronously. An ordinary effect runs later, and could overwrite
  // newer keystrokes with stale text.
  useLayoutEffect(() => editor.current?.show(content));
  return <div ref={host} class="editor" />;
}
