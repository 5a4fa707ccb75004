// Tells a predicate that found nothing from an assertion that passed. Both return `undefined`, and
// both can read a missing field, so only the source differs. A second call with a test object would
// repeat the function's side effects.

const stringsAndComments = /\\.|(['"`])(?:\\.|(?!\1)[^\\])*\1|\/\/[^\n]*|\/\*.*?\*\//gs;
const innermostBrackets = /\([^()[\]]*\)|\[[^()[\]]*\]/g;

/** Captures the expression of `o => EXPRESSION` and of `{ return EXPRESSION; }`. */
const onlyExpression = /^[^{]*?(?:=>([^{}]*)|\{\s*return\b([^;{}]*);?\s*\})$/;

/**
 * Whether the function is one expression that ends in a variable, a field, a call of `find`, or a
 * call after `?.`. An assertion ends in another call, or has statements.
 */
export function returnsLookup(callback: (object: never) => unknown): boolean {
  const [, arrowBody, returned] = onlyExpression.exec(outline(String(callback))) ?? [];
  const expression = (arrowBody ?? returned ?? '').trim();
  // A bracket that is left belongs to a regular expression, so the outline is unreliable.
  if (/[()[\]]|\bvoid\b|\bundefined$|\.forEach@$/.test(expression)) return false;
  const [lastOperand = ''] = /(?:[\w$@#]|\s*\??\.)+$/.exec(expression) ?? [];
  return /[\w$#]$|\.find@$|\?\./.test(lastOperand);
}

/** Drops strings and comments, and shortens each `(…)` to `@` and each `[…]` to `#`. */
function outline(source: string): string {
  let text = source.replace(stringsAndComments, '');
  while (text.search(innermostBrackets) >= 0)
    text = text.replace(innermostBrackets, (group) => (group.startsWith('(') ? '@' : '#'));
  return text;
}
