// A glob or a template may start with a directory whose own name looks like a pattern, such as
// `{{cookiecutter.name}}`. The part of a path that exists is therefore taken literally.
import { existsSync } from 'node:fs';
import { expandGlob } from '../../../runtime/files/glob.ts';
import { withParents } from './root.ts';

/** The two parts add up to the text, and either may be empty. */
export function splitPathPattern(text: string): { literal: string; pattern: string } {
  const literal = withParents(text).find((path) => existsSync(path)) ?? '';
  return { literal, pattern: text.slice(literal.length) };
}

/** Returns the sorted paths that match a glob. */
export function expandPathPattern(text: string): Promise<string[]> {
  const { literal, pattern } = splitPathPattern(text);
  if (literal === text) return expandGlob(text);
  // A glob has no escape character, but a brace can be the only alternative of a group.
  return expandGlob(literal.replaceAll('{', '{{}') + pattern);
}
