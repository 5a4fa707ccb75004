// Takes apart the texts of the server and of Helm, which has no structured errors.

/**
 * Helm joins objects with `&&` or a line break, and indents the rest of a template's error. The server
 * lists fields as `[a.b: …, a.c: …]`.
 */
const separator = / && |\n(?! +[a-z])|, (?=[a-z]\w*[.[]\S*: [A-Z])/;

/** Matches a heading such as `shop:` or `'allOf' failed`, and Helm's advice. */
const filler = /:$|: ('\w+Of'|validation) failed[^:]*$|: Must validate |^Use --debug/;

/** Splits an error into one text for each object and field. */
export function splitComplaints(error: string): string[] {
  const parts = error
    .split(separator)
    .map((it) => it.trim())
    .filter((it) => it !== '' && !filler.test(it));
  return parts.length === 0 ? [error] : parts;
}

/** Removes rejected values and numbers, but no name or index, so that the field and the reason remain. */
export const withoutValues = (complaint: string): string =>
  complaint.replace(/(?<=[vV]alue:? )"[^"]*"/g, '').replace(/(?<![\w[./-])-?\d[\w.]*/g, '');

/** Gives `spec.a: Required value` for `Pod "web" is invalid: [spec.a: Required value`. */
export const withoutObject = (complaint: string): string =>
  complaint.replace(/^.*?" is invalid: \[?|\]$/g, '');
