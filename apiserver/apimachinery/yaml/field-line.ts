// Finds the line of a field in a YAML document, for error messages.
import { SourceMap, type FieldPath } from './source-map.ts';
import { LineCounter, YamlSyntaxError } from './syntax-error.ts';

export type { FieldPath };

/**
 * Returns the line of the field, or else of its closest ancestor that the text has. Returns
 * undefined if that is the root.
 */
export function findFieldLine(
  text: string,
  firstLine: number,
  path: FieldPath,
): number | undefined {
  const normalized = text.replace(/^\ufeff/, '').replaceAll(/\r\n?/g, '\n');
  try {
    const { node, depth } = new SourceMap(normalized, 'yaml').find(path);
    const span = depth === 0 ? undefined : (node.key ?? node.value);
    return span && new LineCounter(normalized, firstLine).lineAt(span.start);
  } catch (error) {
    // Some JSON, such as several values on one line, is not YAML.
    if (error instanceof YamlSyntaxError) return undefined;
    throw error;
  }
}
