// Writes YAML in kubectl's block style.
import type { Json } from './kube-object.js';

export function stringifyYaml(value: Json): string {
  const lines: string[] = [];
  writeBlock(value, '', lines);
  return `${lines.join('\n')}\n`;
}

/** `lead` stands before the first line instead of the indent: the dash of the item that the block is. */
function writeBlock(value: Json, indent: string, lines: string[], lead = indent): void {
  let start = lead;
  if (Array.isArray(value) && value.length > 0) {
    for (const item of value) {
      writeItem(`${start}-`, item, `${indent}  `, lines);
      start = indent;
    }
    return;
  }
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
    const keys = Object.keys(value).sort();
    for (const key of keys) {
      const child = value[key];
      if (child === undefined) continue;
      writeMember(`${start}${scalar(key)}:`, child, indent, lines);
      start = indent;
    }
    if (keys.length > 0) return;
  }
  lines.push(`${lead}${inline(value)}`);
}

/** An item's block starts on the dash's own line. */
function writeItem(dash: string, value: Json, indent: string, lines: string[]): void {
  if (isInline(value)) lines.push(`${dash} ${inline(value)}`);
  else writeBlock(value, indent, lines, `${dash} `);
}

function writeMember(name: string, value: Json, indent: string, lines: string[]): void {
  if (isInline(value)) {
    lines.push(`${name} ${inline(value)}`);
    return;
  }
  lines.push(name);
  // Lists stand at their key's own indent, as kubectl prints them.
  writeBlock(value, Array.isArray(value) ? indent : `${indent}  `, lines);
}

function isInline(value: Json): boolean {
  if (Array.isArray(value)) return value.length === 0;
  return typeof value !== 'object' || value === null || Object.keys(value).length === 0;
}

function inline(value: Json): string {
  if (Array.isArray(value)) return '[]';
  if (typeof value === 'object' && value !== null) return '{}';
  return typeof value === 'string' ? scalar(value) : String(value);
}

const plain = /^[A-Za-z_/][\w./-]*$/;
const reserved = /^(?:y|n|yes|no|true|false|on|off|null|nan|inf)$/i;

/**
 * Characters that YAML does not let stand as they are, or that end a line in it. JSON escapes those before the blank and
 * half surrogate pairs.
 */
const unprintable = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;

const scalar = (text: string): string =>
  plain.test(text) && !reserved.test(text)
    ? text
    : JSON.stringify(text).replaceAll(
        unprintable,
        (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
      );
