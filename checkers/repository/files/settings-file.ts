// Reads .frontdesk.yaml, of which `try` and `validate` each use their own part, and the baseline.
//
// The file may come from an untrusted pull request. So its schema has no field for a command, a URL
// or an output file, and each of its paths must stay within the repository.
import { existsSync, realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  decodeText,
  ManifestError,
  readDocumentsWithText,
  type DocumentWithText,
} from '../../../apiserver/apimachinery/manifest-reader.ts';
import { findFieldLine, type FieldPath } from '../../../apiserver/apimachinery/yaml/field-line.ts';
import { parseYamlDocument } from '../../../apiserver/apimachinery/yaml/yaml.ts';
import { SchemaViolation, validateInput } from '../../../apiserver/schema/validate-input.ts';
import { describeFailure } from '../../../client/describe-failure.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { UsageError, withUsageError } from '../../../runtime/options/flag-parser.ts';
import { printable } from '../../../runtime/text/sanitize.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { readInputFile } from '../../../runtime/files/read-input.ts';
import { findRepositoryRoot, isInside, leadsOut } from './root.ts';
import { pathNameOf } from './working-directory.ts';

export const settingsFileName = '.frontdesk.yaml';

export class SettingsError extends UsageError {
  readonly line: number;

  constructor(message: string, line: number) {
    super(printable(message));
    this.line = line;
  }
}

export class SettingsFile {
  readonly file: string;
  /** A real path. */
  readonly repositoryRoot: string;
  readonly #document: DocumentWithText;
  /** The file's text from the first line of the document on, in which errors are located. */
  readonly #text: string;

  /** @throws UsageError if the file is not one YAML document in its repository. */
  constructor(file: string) {
    if (!existsSync(file)) throw new UsageError(`${file} does not exist`);
    this.file = file;
    this.repositoryRoot = realpathSync.native(findRepositoryRoot(dirname(file)) ?? dirname(file));
    // An error could otherwise quote a file that a pull request has linked to.
    if (leadsOut(this.repositoryRoot, file))
      throw new UsageError(`${file} is a link that leaves the repository`);
    const { bytes, documents } = readYamlFile(file);
    const [document, second] = documents;
    if (document === undefined) throw new UsageError(`${file} is empty`);
    if (second !== undefined)
      throw new UsageError(`${file}, line ${second.line}: expected only one document`);
    this.#document = document;
    // A file that was converted to CRLF twice has two CRs in each line break.
    const lines = decodeText(bytes).split(/\r{0,2}\n|\r/);
    this.#text = `${lines.slice(document.line - 1).join('\n')}\n`;
  }

  get keys(): string[] {
    const { value } = this.#document;
    return isJsonObject(value) ? Object.keys(value) : [];
  }

  /**
   * Returns the content, as schemas/config.schema.json describes it.
   * @throws UsageError with the line of the first mistake.
   */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- The schema ensures the type.
  read<Content>(): Content {
    const value = this.readValue();
    try {
      return validateInput<Content>('config', withoutEmptySettings(value));
    } catch (error) {
      throw error instanceof SchemaViolation ? this.errorAt(error.path, error.message) : error;
    }
  }

  /** Returns the content without a schema. @throws UsageError if it repeats a key. */
  readValue(): Json {
    const { value, parsed } = this.#document;
    if (parsed.format === 'yaml' && !parsed.overwritesKeys) return value;
    const duplicates: string[] = [];
    const options = {
      firstLine: this.#document.line,
      onDuplicate: (message: string) => duplicates.push(message),
    };
    // This parse only looks for duplicate keys. It may fail, because some valid JSON is not YAML.
    fallBackOnError(undefined, () => parseYamlDocument(this.#text, options));
    if (duplicates[0] !== undefined) throw new UsageError(`${this.file}, ${duplicates[0]}`);
    return value;
  }

  /** Converts each string of a field, and adds its line to an error. */
  async parseEach<T>(
    field: FieldPath,
    strings: string | readonly string[] | undefined,
    convert: (text: string) => T | Promise<T>,
  ): Promise<T[]> {
    const results: T[] = [];
    for (const [index, text] of [strings ?? []].flat().entries()) {
      try {
        results.push(await convert(text));
      } catch (error) {
        const problem = `invalid ${String(field.at(-1))} ${JSON.stringify(text)}`;
        throw this.errorAt([...field, index], `${problem}: ${errorMessage(error)}`);
      }
    }
    return results;
  }

  /** @throws Error unless a path or a glob, relative to the file, starts out in the repository. */
  requirePath(pattern: string): void {
    if (/^[a-z][a-z\d+.-]*:\/\//i.test(pattern))
      throw new Error('expected a path in the repository, not a URL');
    if (!isInside(this.repositoryRoot, resolve(realpathSync.native(dirname(this.file)), pattern)))
      throw new Error('it leaves the repository');
  }

  /** Turns a path that is relative to the file into the name by which the check opens it. */
  resolvePath(pattern: string): string {
    return escapeLeadingDash(pathNameOf(resolve(dirname(this.file), pattern)) || '.');
  }

  errorAt(field: FieldPath, message: string): UsageError {
    const firstLine = this.#document.line;
    const line = findFieldLine(this.#text, firstLine, field) ?? firstLine;
    return new SettingsError(`${this.file}, line ${line}: ${message}`, line);
  }
}

/** A key is null when all its entries are commented out. */
function withoutEmptySettings(content: Json): Json {
  if (!isJsonObject(content) || !('validate' in content)) return content;
  const settings = content['validate'] ?? {};
  if (!isJsonObject(settings)) return content;
  const entries = Object.entries(settings).filter(([, value]) => value !== null);
  return { ...content, validate: Object.fromEntries(entries) };
}

function readYamlFile(file: string): { bytes: Buffer; documents: DocumentWithText[] } {
  const bytes = withUsageError(file, () => readInputFile(file));
  try {
    return { bytes, documents: readDocumentsWithText(bytes, file) };
  } catch (error) {
    const line = error instanceof ManifestError ? error.line : undefined;
    throw new SettingsError(describeFailure(error).line, line ?? 1);
  }
}

/** A path that starts with a dash would be read as an option, or as standard input. */
export const escapeLeadingDash = (path: string): string =>
  path.startsWith('-') ? `./${path}` : path;
