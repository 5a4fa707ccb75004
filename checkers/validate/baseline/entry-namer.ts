// Gives a finding the name under which the baseline records it.
import { hiddenValue } from '../../../client/diagnostics/locator.js';
import { getOrCompute } from '../../../runtime/collections.js';
import { matchesParts } from '../../repository/clusters/gitops-files.js';
import { portablePath } from '../../repository/files/root.js';
import type { Inputs } from '../collect-inputs.js';
import type { Finding } from '../findings/finding.js';
import { qualifiedKindOf, stdinName } from '../input.js';
import { realPathOf } from '../survey.js';
import type { Baseline } from './baseline-file.js';
import { keyOf, type Entry, type EntryName } from './entry.js';
import { findDocumentOf, identifyObject } from './written-objects.js';

export class EntryNamer {
  readonly #directory: string;
  readonly #inputs: Inputs;
  /** The entries that have `<hidden>` in place of the value of a Secret. */
  readonly #redactedEntries: readonly Entry[];
  /** Maps a file's name in the report to its name in an entry. */
  readonly #files = new Map([[stdinName, stdinName]]);

  constructor({ directory, entries }: Baseline, inputs: Inputs) {
    this.#directory = directory;
    this.#inputs = inputs;
    this.#redactedEntries = [...entries.values()].filter(
      ({ object = '', field = '' }) => object.includes(hiddenValue) || field.includes(hiddenValue),
    );
  }

  /** The result may contain the value of a Secret, so it must pass `redact` before it is written. */
  nameOf(finding: Finding): EntryName {
    const { file, code, severity, object, field } = finding.diagnostic;
    // A `missing-schema` entry has no file, because the warning is in whichever file comes first.
    if (code === 'missing-schema' && object !== undefined)
      return { code, severity, object: qualifiedKindOf(object) };
    return {
      file: getOrCompute(
        this.#files,
        file,
        () => portablePath(this.#directory, realPathOf(file)) || '.',
      ),
      code,
      severity,
      object: this.#objectOf(finding),
      field: field?.replaceAll(/\[\d+\]/g, '[]'),
      allTemplates: finding.facts.includes('from-generated-values') || undefined,
    };
  }

  /** Returns the name that earlier releases wrote, in which a syntax error or a repeated key has no object. */
  legacyNameOf(finding: Finding): EntryName {
    const name = this.nameOf(finding);
    return finding.diagnostic.object === undefined ? { ...name, object: undefined } : name;
  }

  /** Hides the values of Secrets, which a substitution may have put into the object's name or a key. */
  redact(name: EntryName): EntryName {
    // A run on a few files may not have read the Secret, and so cannot recognize its value. An
    // existing entry that matches apart from its `<hidden>` shows which part to hide.
    const known = this.#redactedEntries.find(
      (it) => it.file === name.file && matchesParts(keyOf(name), keyOf(it).split(hiddenValue)),
    );
    const { object, field } = known ?? name;
    const { redact } = this.#inputs.secrets;
    return { ...name, object: object && redact(object), field: field && redact(field) };
  }

  /** A rendered name may have a hash, a version or a random part, so only a written one is used. */
  #objectOf({ diagnostic, input }: Finding): string | undefined {
    const { object, code } = diagnostic;
    if (input.isChartOutput === true) return object?.kind;
    if (object !== undefined) return `${object.kind}/${input.writtenName ?? object.name}`;
    if (code !== 'syntax' && code !== 'repeated-key') return undefined;
    const document = findDocumentOf(diagnostic, this.#inputs.host.sources);
    return document && identifyObject(document);
  }
}
