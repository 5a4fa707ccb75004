// Computes the ID under which the baseline records a finding (see entry.ts). For example, an unknown
// field at web.yaml:12 gets
//
//   {file: web.yaml, code: unknown-field, severity: error, object: Pod/web, field: spec.containers[].imag}
//
// The baseline is committed, so `redact` keeps the values of Secrets out of its IDs.
import { hiddenValue } from '../../../client/diagnostics/locator.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { matchesParts } from '../../repository/clusters/gitops-files.ts';
import { portablePath } from '../../repository/files/root.ts';
import type { Inputs } from '../collect-inputs.ts';
import type { Finding } from '../findings/finding.ts';
import { qualifiedKindOf, stdinName } from '../input.ts';
import { realPathOf } from '../survey.ts';
import type { Baseline } from './baseline-file.ts';
import { keyOf, type Entry, type EntryId } from './entry.ts';
import { fingerprintOf } from './fingerprint.ts';
import { findDocumentOf, identifyObject } from './written-objects.ts';

export class EntryIds {
  readonly #directory: string;
  readonly #inputs: Inputs;
  /** The entries that have `<hidden>` in place of the value of a Secret. */
  readonly #redactedEntries: readonly Entry[];
  /** Maps a diagnostic's `file` to an entry's `file`. It is a cache, because resolving links is slow. */
  readonly #entryFilesByReportName = new Map([[stdinName, stdinName]]);
  readonly #fingerprints = new Map<Finding, string>();

  constructor({ directory, entries }: Baseline, inputs: Inputs) {
    this.#directory = directory;
    this.#inputs = inputs;
    this.#redactedEntries = [...entries.values()].filter(
      ({ object = '', field = '' }) => object.includes(hiddenValue) || field.includes(hiddenValue),
    );
  }

  /** The result may contain the value of a Secret, so it must pass `redact` before it is written. */
  idOf(finding: Finding): EntryId {
    const { file, code, severity, object, field } = finding.diagnostic;
    // A kind without a schema is reported once, in the first file that has it. Which file that is
    // depends on the run, so the entry has none.
    if (code === 'missing-schema' && object !== undefined)
      return { code, severity, object: qualifiedKindOf(object) };
    return {
      file: getOrCompute(
        this.#entryFilesByReportName,
        file,
        () => portablePath(this.#directory, realPathOf(file)) || '.',
      ),
      code,
      severity,
      object: this.#objectOf(finding),
      field: field?.replaceAll(/\[\d+\]/g, '[]'),
      fingerprint: getOrCompute(this.#fingerprints, finding, () =>
        fingerprintOf(finding, this.#inputs.host.sources),
      ),
      // Only --all-templates generates values, to render what the chart's own values disable.
      allTemplates: finding.facts.includes('from-generated-values') || undefined,
    };
  }

  /**
   * Replaces the values of Secrets with `<hidden>`. Flux can substitute such a value for `${KEY}` in
   * an object's name or in a map key. The value would then appear in `object` or `field`.
   */
  redact(id: EntryId): EntryId {
    // Existing entries also show what to hide, because a run on a few files may not have read the
    // Secret. For example, an entry for `Pod/web-<hidden>` gives `Pod/web-s3cret` that spelling.
    const redactedEntry = this.#redactedEntries.find(
      (it) =>
        it.file === id.file &&
        matchesParts(keyOf({ ...id, fingerprint: it.fingerprint }), keyOf(it).split(hiddenValue)),
    );
    const { object, field } = redactedEntry ?? id;
    const { redact } = this.#inputs.secrets;
    return { ...id, object: object && redact(object), field: field && redact(field) };
  }

  /**
   * Returns `KIND/NAME` with the name that the object has in its file, because a rendered name may
   * have a hash, a version or a random part. In a chart, the name is usually a template expression,
   * so only `KIND` is returned.
   */
  #objectOf({ diagnostic, input }: Finding): string | undefined {
    const { object, code } = diagnostic;
    if (input.isChartOutput === true) return object?.kind;
    if (object !== undefined) return `${object.kind}/${input.writtenName ?? object.name}`;
    if (code !== 'syntax' && code !== 'repeated-key') return undefined;
    // These two mistakes are found in the text, so their diagnostics do not name an object.
    const document = findDocumentOf(diagnostic, this.#inputs.host.sources);
    return document && identifyObject(document);
  }
}
