// Tells from its name and its text what a file of a chart is used for.
import { basename } from 'node:path';
import { portablePath } from '../files/root.ts';

export interface ChartFile {
  readonly path: string;
  /** The directory of the nearest Chart.yaml. */
  readonly chart: string;
  /** For a deleted file, this is its old text. */
  readonly text: string;
}

export const nameInChart = ({ chart, path }: ChartFile): string => portablePath(chart, path);

export const withoutComments = (text: string): string =>
  text.replace(/\{\{-? *\/\*.*?\*\/ *-?\}\}/gs, '').replace(/^\s*#.*/gm, '');

const listDefinitions = (text: string): string[] =>
  [...text.matchAll(/\bdefine +("[^"]+")/g)].map(([, name = '']) => name);

/** Matches the call of a helper such as "web.validateValues", but not "web.validatingWebhook". */
const validationCall = /\b(?:include|template) +"(?![^"]*(?:webhook|admission))[^"]*valid/i;

/** Whether a template prints a helper or structured values before its own definitions. */
function printsObject(text: string): boolean {
  const actions = text.replace(/\bdefine +".*/s, '').match(/\{\{.*?\}\}/gs) ?? [];
  return actions.some(
    (action) =>
      /^\{\{-?\s*(?:include|template|tpl|toYaml|toJson)\b|\| *to(?:Yaml|Json)\b/.test(action) &&
      !/:=|\bfail\b/.test(action) &&
      !validationCall.test(action),
  );
}

type Role = 'template' | 'helper' | 'validation' | 'defaults' | 'data';

export function roleInChart(file: ChartFile): Role {
  const name = nameInChart(file);
  if (name === 'values.yaml' || name === 'values.schema.json') return 'defaults';
  if (/^crds\/.*\.(ya?ml|json)$/.test(name) && file.text.includes('kind')) return 'template';
  if (!name.startsWith('templates/')) return 'data';
  if (basename(name).startsWith('_')) return 'helper';
  const text = withoutComments(file.text);
  if (/\bkind"?:/.test(text) || printsObject(text)) return 'template';
  if (listDefinitions(text).length > 0) return 'helper';
  // Such a file runs in each rendering, and never has any output.
  return text.trim() === '' || /\b(fail|required)\b/.test(text) || validationCall.test(text)
    ? 'validation'
    : 'template';
}

/** Whether a template's text includes a helper, or reads a data file by its name or a glob. */
export function mentionsFile(text: string, file: ChartFile): boolean {
  const name = nameInChart(file);
  if (name.startsWith('templates/'))
    return [...listDefinitions(file.text), `/${basename(name)}"`].some((it) => text.includes(it));
  if (!text.includes('.Files')) return false;
  // This compares only the fixed prefix of a pattern such as "files/*.json" or "files/%s".
  const prefixes = [...text.matchAll(/"([^"\s*?[{%]+)[*?[{%]/g)].map(([, start = '']) => start);
  return text.includes(`"${name}"`) || prefixes.some((it) => name.startsWith(it));
}
