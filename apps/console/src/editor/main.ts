/**
 * Entry point of the editor bundle, which is loaded lazily when the first value or the history of a
 * folder is opened.
 */
import { diffLines } from 'diff';
import { renderPast } from '../history/past.tsx';
import { createEditor } from './code-mirror.ts';
import { formatYaml, yamlError } from './yaml.ts';

const editorModule = { createEditor, diffLines, formatYaml, renderPast, yamlError };

export type EditorModule = typeof editorModule;

Object.assign(globalThis, { kv_editor: editorModule });
