// Compares the findings of a run with the entries of the baseline.
import { dirname } from 'node:path';
import { hiddenValue } from '../../../client/diagnostics/locator.js';
import { getOrCompute } from '../../../runtime/collections.js';
import { matchesParts } from '../../repository/clusters/gitops-files.js';
import { resolveLinks } from '../../repository/files/root.js';
import type { KnownSecrets } from '../../repository/secrets/known-secrets.js';
import type { Finding } from '../findings/finding.js';
import type { Baseline } from './baseline-file.js';
import {
  addEntry,
  countFindings,
  EntryNamer,
  exceeds,
  indexEntries,
  keyOf,
  type Entry,
  type EntryName,
} from './entry.js';

/** The findings of one entry. */
interface Group {
  readonly name: EntryName;
  readonly findings: Finding[];
}

/** An instance serves one run. */
export class BaselineMatcher {
  /** The real directory of the baseline. */
  readonly directory: string;
  readonly #namer: EntryNamer;
  readonly #baseline: Baseline;
  readonly #secrets: KnownSecrets;
  readonly #isWriting: boolean;
  /** The entries in whose object or field the value of a Secret is hidden. */
  readonly #redacted: readonly Entry[];
  /** The findings so far, as entries by their key. */
  readonly #found = new Map<string, Entry>();

  constructor(baseline: Baseline, secrets: KnownSecrets, { isWriting }: { isWriting: boolean }) {
    this.directory = resolveLinks(dirname(baseline.file));
    this.#namer = new EntryNamer(this.directory);
    this.#baseline = baseline;
    this.#secrets = secrets;
    this.#isWriting = isWriting;
    this.#redacted = [...baseline.entries.values()].filter(
      ({ object = '', field = '' }) => object.includes(hiddenValue) || field.includes(hiddenValue),
    );
  }

  /**
   * Records findings, and returns those that the baseline accepts. If an entry has more findings
   * than its count, it accepts none, because any of them may be the new one.
   */
  match(findings: readonly Finding[]): Set<Finding> {
    const groups = new Map<string, Group>();
    for (const finding of findings) {
      const [key, name] = this.#findEntry(this.#namer.nameOf(finding));
      getOrCompute(groups, key, () => ({ name, findings: [] })).findings.push(finding);
    }
    const accepted = new Set<Finding>();
    for (const [key, { name, findings: same }] of groups) {
      const counts = countFindings(name, same);
      addEntry(this.#found, key, { ...name, ...counts });
      if (this.#isWriting || !exceeds(counts, this.#baseline.entries.get(key)))
        for (const finding of same) accepted.add(finding);
    }
    return accepted;
  }

  /** Returns the entry to which a finding belongs, or else the one that it would get. */
  #findEntry(name: EntryName): [key: string, name: EntryName] {
    const key = keyOf(name);
    const { entries } = this.#baseline;
    if (!this.#isWriting && entries.has(key)) return [key, name];
    const { redact } = this.#secrets;
    const own = {
      ...name,
      object: name.object && redact(name.object),
      field: name.field && redact(name.field),
    };
    const other =
      entries.get(keyOf(own)) ??
      // A run on a few files may not know the Secret whose value an entry hides.
      this.#redacted.find((it) => it.file === name.file && matchesRedacted(keyOf(it), key)) ??
      // An error that has turned into a warning, as when its file is retired, is not new.
      (this.#isWriting ? undefined : entries.get(keyOf({ ...own, severity: 'error' }))) ??
      own;
    return [keyOf(other), other];
  }

  /** Returns the entries that have had fewer findings than their count. */
  listUnused(): Entry[] {
    const unused: Entry[] = [];
    for (const [key, entry] of this.#baseline.entries)
      if (exceeds(entry, this.#found.get(key))) unused.push(entry);
    return unused;
  }

  /** Returns a baseline with the recorded findings, and with those old entries that must stay. */
  toBaseline(kept: readonly Entry[]): Baseline {
    return { file: this.#baseline.file, entries: indexEntries([...this.#found.values(), ...kept]) };
  }
}

const matchesRedacted = (redacted: string, text: string): boolean =>
  matchesParts(text, redacted.split(hiddenValue));
