/**
 * CodeMirror with the console's colours.
 *
 * The editor lives in a shadow root, where CodeMirror uses constructed style sheets, so the page's
 * content security policy need not allow inline styles.
 */
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { json, jsonLanguage } from '@codemirror/lang-json';
import { yaml, yamlLanguage } from '@codemirror/lang-yaml';
import {
  bracketMatching,
  HighlightStyle,
  LRLanguage,
  syntaxHighlighting,
} from '@codemirror/language';
import { Compartment, EditorState } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import type { Language } from '../keys/formats.ts';

export interface EditorContent {
  readonly text: string;
  readonly language: Language | undefined;
  readonly readOnly: boolean;
}

export interface Editor {
  readonly show: (content: EditorContent) => void;
  readonly destroy: () => void;
}

/**
 * GraphiQL pins an old `@codemirror/language`, so the language packages and the commands get another
 * copy of it than this file. The first extension lets them indent, and the second lets ours colour.
 */
const LANGUAGES = {
  JSON: [json(), LRLanguage.define({ parser: jsonLanguage.parser })],
  YAML: [yaml(), LRLanguage.define({ parser: yamlLanguage.parser })],
};

const COLOURS = HighlightStyle.define([
  { tag: tags.propertyName, color: 'var(--accent)' },
  { tag: tags.string, color: 'var(--ok)' },
  { tag: [tags.number, tags.bool, tags.null, tags.labelName], color: 'var(--warning)' },
  { tag: [tags.comment, tags.meta], color: 'var(--faint)' },
]);

const THEME = EditorView.theme({
  '&': { maxHeight: 'max(16rem, 100vh - 28rem)' },
  '&.cm-focused': { outline: '2px solid var(--accent)', borderRadius: '6px' },
  '.cm-scroller': { fontFamily: 'ui-monospace, monospace', borderRadius: '6px' },
  '.cm-content, .cm-gutter': { minHeight: '7rem' },
  '.cm-content': { caretColor: 'var(--text)' },
  '.cm-gutters': { color: 'var(--faint)', background: 'var(--panel)', border: 'none' },
});

/**
 * Handles typing over a selection in place of the browser. Chromium would preserve the replaced
 * text's colour with an inline style, which violates the content security policy.
 */
const TYPE_OVER_SELECTION = EditorView.domEventHandlers({
  beforeinput({ inputType, data }, view) {
    const { state } = view;
    if (inputType !== 'insertText' || !data || state.readOnly || state.selection.main.empty)
      return false;
    view.dispatch(state.replaceSelection(data), { userEvent: 'input.type', scrollIntoView: true });
    return true;
  },
});

/** `onInput` is called for the user's edits, not for `show`. */
export function createEditor(host: HTMLElement, onInput: (text: string) => void): Editor {
  const root = host.attachShadow({ mode: 'open' });
  // Holds the extensions that `show` can replace: the language and the read-only flag.
  const mode = new Compartment();
  let shown: EditorContent | undefined;
  let isUpdatingFromCode = false;
  const extensions = [
    THEME,
    syntaxHighlighting(COLOURS),
    lineNumbers(),
    highlightSpecialChars(),
    history(),
    bracketMatching(),
    keymap.of([...defaultKeymap, ...historyKeymap]),
    EditorView.lineWrapping,
    TYPE_OVER_SELECTION,
    EditorView.contentAttributes.of({ 'aria-label': 'Value' }),
    EditorView.updateListener.of(({ docChanged, state }) => {
      if (docChanged && !isUpdatingFromCode) onInput(state.doc.toString());
    }),
    mode.of([]),
  ];
  const view = new EditorView({ root, parent: root });
  const show = (content: EditorContent): void => {
    const { text, language, readOnly } = content;
    isUpdatingFromCode = true;
    // The first call starts with a fresh state, so that undo cannot go back to the empty document.
    if (shown === undefined) view.setState(EditorState.create({ doc: text, extensions }));
    else if (text !== view.state.doc.toString()) {
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text } });
    }
    if (shown?.readOnly !== readOnly || shown.language !== language) {
      const parts = [language ? LANGUAGES[language] : [], EditorState.readOnly.of(readOnly)];
      view.dispatch({ effects: mode.reconfigure(parts) });
    }
    shown = content;
    isUpdatingFromCode = false;
  };
  return { show, destroy: () => view.destroy() };
}
