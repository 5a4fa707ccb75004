// Finds the line of a field in a YAML or JSON document, for error messages.
import { isJsonObject, type Json } from '../kube-object.js';
import { parseYamlDocument, YamlSyntaxError } from './yaml.js';

/** The keys and list indexes from the root of a document to a value. */
export type FieldPath = readonly (string | number)[];

/**
 * Returns the line of the field, or else of its closest ancestor that the text has. Returns
 * undefined if that is the root.
 */
export function findFieldLine(
  text: string,
  firstLine: number,
  path: FieldPath,
): number | undefined {
  const lines = new Map<object, Map<string | number, number>>();
  let value: Json | undefined;
  try {
    value = parseYamlDocument(text, {
      firstLine,
      onMember: (parent, key, line) => {
        lines.set(parent, (lines.get(parent) ?? new Map<typeof key, number>()).set(key, line));
      },
    });
  } catch (error) {
    // Some JSON, such as several values on one line, is not YAML.
    if (error instanceof YamlSyntaxError) return undefined;
    throw error;
  }
  let line: number | undefined;
  for (const key of path) {
    if (!isJsonObject(value) && !Array.isArray(value)) break;
    // The members of an alias or of a merged mapping have no line of their own.
    line = lines.get(value)?.get(key) ?? line;
    value = Array.isArray(value) ? value[Number(key)] : value[key];
  }
  return line;
}
