// Tutorials fill shell variables with `-o go-template`, which only the real kubectl has. A template
// that just selects fields is translated to JSONPath.

const field = String.raw`(?:\.\w+)+`;

/** Each pattern matches a whole action of a Go template. */
const translations: readonly (readonly [pattern: RegExp, jsonPath: string])[] = [
  [new RegExp(String.raw`^(?:${field}|end|"[^"]*")$`), '$&'], // .spec.type, end and "text" stay as they are.
  [new RegExp(`^range (${field})$`), 'range $1[*]'], // range .items
  [new RegExp(String.raw`^index (${field}) (\d+)$`), '$1[$2]'], // index .items 0
  [new RegExp(String.raw`^\(index (${field}) (\d+)\)(${field})$`), '$1[$2]$3'], // (index .spec.ports 0).nodePort
];

function translateAction(action: string): string | undefined {
  const translation = translations.find(([pattern]) => pattern.test(action));
  if (translation === undefined) return undefined;
  const [pattern, jsonPath] = translation;
  return `{${action.replace(pattern, jsonPath)}}`;
}

/** Returns undefined if the template has no equivalent. */
function translateTemplate(template: string): string | undefined {
  // The parts alternate between text and actions. In JSONPath, a single brace starts an action.
  const parts = template.split(/\{\{\s*(.*?)\s*\}\}/).map((part, n) => {
    if (n % 2 === 1) return translateAction(part);
    return part.includes('{') ? undefined : part;
  });
  return parts.includes(undefined) ? undefined : parts.join('');
}

/** Replaces the flags of a Go template with `-o jsonpath`, or else returns the same arguments. */
export function replaceGoTemplate(args: readonly string[]): readonly string[] {
  const templateFlag = /^(?:(?:-o=?|--output=)(?:go-)?template(?:=|$)|--template=)/;
  const others: string[] = [];
  let template = '';
  const rest = [...args];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const flag = ['-o', '--output', '--template'].includes(word)
      ? `${word}=${rest.shift() ?? ''}`
      : word;
    if (templateFlag.test(flag)) template ||= flag.replace(templateFlag, '');
    else others.push(flag);
  }
  const jsonPath = template === '' ? undefined : translateTemplate(template);
  return jsonPath === undefined ? args : [...others, `--output=jsonpath=${jsonPath}`];
}
