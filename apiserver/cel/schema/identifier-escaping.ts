// Escapes field names that are not valid CEL identifiers. For example, `a-b` becomes `a__dash__b`.
const replaced: Readonly<Record<string, string>> = {
  __: '__underscores__',
  '.': '__dot__',
  '-': '__dash__',
  '/': '__slash__',
};

const words: ReadonlySet<string> = new Set(
  'true false null in as break const continue else for function if import let loop package namespace return var void while'.split(
    ' ',
  ),
);

export const isWord = (name: string): boolean => words.has(name);

/** Returns the CEL name of a field, or undefined if expressions cannot access it. */
export function escapedName(name: string): string | undefined {
  if (words.has(name)) return `__${name}__`;
  if (!/^[a-zA-Z_.\-/][\w.\-/]*$/.test(name)) return undefined;
  return name.replace(/__|[.\-/]/g, (part) => replaced[part] ?? part);
}

const written: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(replaced).map(([part, name]) => [name, part]),
);

/** Reverses `escapeIdentifier`. A name without escapes is returned unchanged. */
export function unescapedName(name: string): string {
  const word = /^__([a-z]+)__$/.exec(name)?.[1];
  if (word !== undefined && words.has(word)) return word;
  return name.replace(/__(?:underscores|dot|dash|slash)__/g, (part) => written[part] ?? part);
}
