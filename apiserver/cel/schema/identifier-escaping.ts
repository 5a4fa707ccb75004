// Escapes field names that are not valid CEL identifiers. For example, `a-b` becomes `a__dash__b`.
const escapes: Readonly<Record<string, string>> = {
  __: '__underscores__',
  '.': '__dot__',
  '-': '__dash__',
  '/': '__slash__',
};

const reservedWords: ReadonlySet<string> = new Set(
  'true false null in as break const continue else for function if import let loop package namespace return var void while'.split(
    ' ',
  ),
);

export const isReservedWord = (name: string): boolean => reservedWords.has(name);

/** Returns the CEL name of a field, or undefined if expressions cannot access it. */
export function escapeIdentifier(name: string): string | undefined {
  if (reservedWords.has(name)) return `__${name}__`;
  if (!/^[a-zA-Z_.\-/][\w.\-/]*$/.test(name)) return undefined;
  return name.replace(/__|[.\-/]/g, (sequence) => escapes[sequence] ?? sequence);
}

const unescapes: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(escapes).map(([sequence, name]) => [name, sequence]),
);

/** Reverses `escapeIdentifier`. A name without escapes is returned unchanged. */
export function unescapeIdentifier(name: string): string {
  const word = /^__([a-z]+)__$/.exec(name)?.[1];
  if (word !== undefined && reservedWords.has(word)) return word;
  return name.replace(
    /__(?:underscores|dot|dash|slash)__/g,
    (sequence) => unescapes[sequence] ?? sequence,
  );
}
