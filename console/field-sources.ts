// Finds the step of the API server that set each line of a new object.
import type { Json } from '../apiserver/apimachinery/kube-object.js';
import { stringifyYaml } from '../apiserver/apimachinery/yaml/writer.js';
import type { FieldSource, SourcedLine } from './events.js';

const maxLines = 200;

/** Returns each line of the YAML, with a text that also identifies its parents. */
function linesOf(object: unknown): { readonly text: string; readonly identity: string }[] {
  // Safe because the objects were parsed from JSON or YAML.
  const lines = stringifyYaml(object as Json)
    .trimEnd()
    .split('\n');
  const parents: { readonly depth: number; readonly identity: string }[] = [];
  return lines.map((text) => {
    // Which field of a list item has the dash depends on the other fields.
    const depth = text.search(/(?!- )\S|$/);
    while ((parents.at(-1)?.depth ?? -1) >= depth) parents.pop();
    const identity = `${parents.at(-1)?.identity ?? ''}\n${text.slice(depth)}`;
    parents.push({ depth, identity });
    return { text, identity };
  });
}

/**
 * A line belongs to the first version of the object that has it, or else to the server.
 * @param versions The object after each step, in the order of the steps.
 */
export function attributeLines(
  stored: unknown,
  versions: readonly (readonly [FieldSource, unknown])[],
): readonly SourcedLine[] {
  const steps = versions.map(([source, object]) => ({
    source,
    identities: new Set(linesOf(object).map(({ identity }) => identity)),
  }));
  const lines = linesOf(stored).map(({ text, identity }) => ({
    text,
    source: steps.find(({ identities }) => identities.has(identity))?.source ?? 'server',
  }));
  return lines.length <= maxLines ? lines : [];
}
