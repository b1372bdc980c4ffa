/** Entry point of the editor bundle, which is loaded lazily when the first value is opened. */
import { diffLines } from 'diff';
import { createEditor } from './code-mirror.ts';
import { formatYaml, yamlError } from './yaml.ts';

const editorModule = { createEditor, diffLines, formatYaml, yamlError };

export type EditorModule = typeof editorModule;

Object.assign(globalThis, { kv_editor: editorModule });
