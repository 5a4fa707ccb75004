// Writes YAML in kubectl's style: block collections, two spaces per level, lists at the indentation
// of their key. The output reads back as the same value in Kubernetes and in YAML 1.2 parsers.
import type { Json } from '../kube-object.ts';
import { maxImplicitKeyLength } from './dialect.ts';
import { toUnicodeEscape } from '../../../runtime/text/sanitize.ts';

export interface YamlWriterOptions {
  /** Whether keys are sorted, which is the default, or keep their order. */
  readonly sortKeys?: boolean;
  /** Whether a value that has YAML syntax gets single quotes where possible, as in Go's writer. */
  readonly prefersSingleQuotes?: boolean;
}

/** Returns one YAML document that ends with a line break. Undefined fields are left out. */
export function stringifyYaml(value: Json, options: YamlWriterOptions = {}): string {
  const { sortKeys = true, prefersSingleQuotes = false } = options;
  const lines: string[] = [];
  const formatValue = (node: Json, indent: string): string =>
    prefersSingleQuotes && typeof node === 'string' && takesSingleQuotes(node)
      ? `'${node.replaceAll("'", "''")}'`
      : formatInline(node, indent);

  /** `firstPrefix` replaces the indentation of the first line, which may hold the dash of a list item. */
  function write(node: Json, indent: string, firstPrefix: string): void {
    let prefix = firstPrefix;
    if (isInline(node)) lines.push(firstPrefix + formatValue(node, indent));
    else if (Array.isArray(node)) {
      for (const item of node) {
        write(item, `${indent}  `, `${prefix}- `);
        prefix = indent;
      }
    } else if (typeof node === 'object' && node !== null) {
      const keys = Object.keys(node);
      for (const key of sortKeys ? keys.sort() : keys) {
        const field = node[key];
        if (field === undefined) continue;
        let name = formatString(key);
        if (name.length > maxImplicitKeyLength) name = `? ${name}\n${indent}`;
        const inner = Array.isArray(field) ? indent : `${indent}  `;
        if (isInline(field)) lines.push(`${prefix}${name}: ${formatValue(field, inner)}`);
        else {
          lines.push(`${prefix}${name}:`);
          write(field, inner, inner);
        }
        prefix = indent;
      }
    }
  }

  write(value, '', '');
  return `${lines.join('\n')}\n`;
}

const isInline = (value: Json): boolean =>
  typeof value !== 'object' ||
  value === null ||
  (Array.isArray(value) ? value : Object.values(value)).every((child) => child === undefined);

function formatInline(value: Json, indent: string): string {
  if (typeof value === 'string')
    return indent !== '' && fitsLiteralBlock(value)
      ? literalBlock(value, indent)
      : formatString(value);
  if (Array.isArray(value)) return '[]';
  if (typeof value === 'object' && value !== null) return '{}';
  // YAML 1.1 parsers other than Kubernetes' need a decimal point before an exponent.
  return String(value).replace(/^(-?\d)e/, '$1.0e');
}

/** Matches control characters, Unicode line breaks, the BOM and unpaired surrogates. */
const needsEscape =
  /[^\t\n -~\xa0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd\u{10000}-\u{10ffff}]/u;

/** Leading whitespace, trailing spaces and trailing blank lines are only visible inside quotes. */
const fitsLiteralBlock = (text: string): boolean =>
  text.includes('\n') && !/^\s|[ \t]\n|[ \t]$|\n\n$/.test(text) && !needsEscape.test(text);

function literalBlock(text: string, indent: string): string {
  const hasFinalBreak = text.endsWith('\n');
  const body = `\n${hasFinalBreak ? text.slice(0, -1) : text}`;
  return `${hasFinalBreak ? '|' : '|-'}${body.replaceAll(/\n(?!\n)/g, `\n${indent}`)}`;
}

const identifier = /^[A-Za-z_/][\w./-]*$/;
const keyword = /^(?:y|n|yes|no|true|false|on|off|null|~|=|<<|[-+]?\.(?:inf|nan))?$/i;
/** Matches what some YAML parser reads as a number, a date or a base 60 number. */
const numberLike =
  /^[-+]?(?:[\d_:]*(?:\.[\d_]*)?(?:e[-+\d_]+)?|_*0_*[box][\da-f_]*)$|^\d{4}-\d\d?-\d\d?(?:$|[t ])/i;
const hasSyntax = /^(?:[\s,[\]{}#&*!|>'"%@`]|[-?:](?: |$)|---|\.\.\.(?: |$))|[\t\n]|: | #|[:\s]$/;

const takesSingleQuotes = (text: string): boolean =>
  hasSyntax.test(text) && !/[\t\n]/.test(text) && !needsEscape.test(text);

function formatString(text: string): string {
  const isPlain =
    identifier.test(text) ||
    !(hasSyntax.test(text) || numberLike.test(text) || needsEscape.test(text));
  if (isPlain && !keyword.test(text)) return text;
  // A JSON string is a double-quoted YAML scalar once these characters are escaped too.
  return JSON.stringify(text).replaceAll(
    /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g,
    toUnicodeEscape,
  );
}
