// Quotes text for cmd.exe, the shell of Windows.

/**
 * Quotes one argument of a program that cmd.exe starts. Backslashes are special only before a quote.
 * A percent sign is moved out of the quotes, where a caret keeps it from naming a variable.
 */
export function quoteForCmd(text: string): string {
  if (/^[\w./:\\-]+$/.test(text)) return text;
  const escaped = text.replace(/(\\*)(["%])/g, (_match, backslashes: string, special: string) => {
    return `${backslashes}${backslashes}${special === '%' ? '"^%"' : '""'}`;
  });
  return `"${escaped.replace(/\\+$/, '$&$&')}"`;
}
