// Matches text against a pattern in which `*` stands for any text.

/** An undefined pattern matches everything. */
export function matchesPattern(pattern: string | undefined, text: string): boolean {
  if (pattern === undefined) return true;
  const [prefix = '', ...parts] = pattern.split('*');
  const suffix = parts.pop();
  if (suffix === undefined) return text === prefix;
  let at = prefix.length;
  for (const part of parts) {
    const found = text.indexOf(part, at);
    if (found < 0) return false;
    at = found + part.length;
  }
  return text.startsWith(prefix) && text.endsWith(suffix) && at + suffix.length <= text.length;
}
