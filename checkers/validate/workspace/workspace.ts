// Runs `validate --ignore-missing-schemas` on the files that an editor has open, with unsaved text in
// place of the disk's.
//
// The language server passes each new text to `update`, and then asks for up to two checks:
//
// - `checkAlone` runs no Helm or kustomize, and is fast enough for each keystroke.
// - `checkRoots` follows for a saved file. It also builds the kustomizations and renders the charts
//   and the Flux or Argo CD objects that use the file.
//
// Two directories matter for a file, and they may differ:
//
// - Its "folder" (`#findFolder`) decides which settings, baseline and CRDs apply.
// - Its "working directory" (`#workingDirectoryOf`) is where the reported paths start.
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { DocumentCache } from '../../../client/diagnostics/document-cache.ts';
import type { KindName } from '../../../client/diagnostics/kind-catalog.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { isKustomizationFile } from '../../repository/kustomize/program.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import { BuildCache } from '../../repository/model/render-cache.ts';
import { findRepositoryRoot, isInside } from '../../repository/files/root.ts';
import { SettingsError } from '../../repository/files/settings-file.ts';
import { readText, SourceFiles } from '../../repository/files/source-files.ts';
import { runInDirectory } from '../../repository/files/working-directory.ts';
import {
  findNearestBaseline,
  locateBaseline,
  readBaseline,
  type Baseline,
} from '../baseline/baseline-file.ts';
import type { FileChecker } from '../baseline/evidence.ts';
import { mentionsCrd } from '../folder-crds.ts';
import { collectInputs, type InputOptions, type Inputs } from '../collect-inputs.ts';
import { createDiskHost, type Host } from '../host.ts';
import type { TreeOutcome } from '../kustomize/tree-outcome.ts';
import { prepareRun, type Run } from '../prepare-run.ts';
import { reportOn, type LoadResult } from '../run.ts';
import { applySettingsOf, findNearestFile } from '../settings.ts';
import type { Diagnostic, ValidateReport } from '../types.ts';
import { BackgroundDownloads } from './background-downloads.ts';
import { findSources, PathSet, SearchFilter, type DiskChange } from './changes.ts';
import { toFileReport, type FileReport } from './file-report.ts';
import { FolderSchemas } from './folder-schemas.ts';
import { listSkippedChecks } from './skipped-checks.ts';

export interface WorkspaceOptions {
  /** Whether git, kubectl, kustomize and Helm may run. */
  readonly isTrusted: boolean;
}

export interface OpenFile {
  /** The real path. */
  readonly file: string;
  readonly text: string;
}

/** `file` stands for `checkAlone`, and `roots` for `checkRoots`. */
type CheckScope = 'file' | 'roots';

/** How an editor's text relates to the disk. */
type BufferState =
  | 'saved'
  /** The user has edited the text, which is checked in place of the disk's. */
  | 'unsaved'
  /** Only the disk has changed, as after `git pull`, so the disk's newer text is checked. */
  | 'stale';

/** The settings, kustomizations and schemas of one folder, which are kept until `refresh`. */
interface Folder {
  readonly run: Run;
  readonly host: Host;
  readonly schemas: FolderSchemas;
  /** The files and directories that the setting `crds` names. */
  readonly crdPaths: PathSet;
  /** The errors in the settings file or the baseline. Checks go on without the faulty file. */
  readonly configErrors: readonly Diagnostic[];
}

/** The caller must run one check at a time, because a folder's checks share its catalog of kinds. */
export class Workspace {
  readonly #isTrusted: boolean;
  readonly #builds = new BuildCache();
  readonly #downloads: BackgroundDownloads;
  /** The editor's text of each open file. */
  readonly #texts = new Map<string, string>();
  readonly #unsavedTexts = new Map<string, string>();
  /** Lets `update` skip the disk for unchanged text, until `refresh` says that the disk changed. */
  readonly #comparedFiles = new Set<string>();
  readonly #documentCaches = new Map<string, DocumentCache>();
  readonly #startDirectory = process.cwd();
  #editorDirectories: readonly string[] = [];
  #folders = new Map<string, Folder>();
  #foldersByFile = new Map<string, Folder>();
  #searchFilter = new SearchFilter();

  /** @param onDownloadEnded Must call `refresh` and check the open files again. */
  constructor({ isTrusted }: WorkspaceOptions, onDownloadEnded: () => void) {
    this.#isTrusted = isTrusted;
    this.#downloads = new BackgroundDownloads(onDownloadEnded);
  }

  /** Aborts the downloads. */
  stop(): void {
    this.#downloads.stop();
  }

  /** Takes the real paths of the directories that the editor has opened. */
  setFolders(directories: readonly string[]): void {
    this.#editorDirectories = directories;
    this.refresh();
  }

  /** Forgets the settings, the kustomizations and the CRDs, because the disk may have changed. */
  refresh(): void {
    // A running check may still write to the old maps, so they are replaced and not cleared.
    this.#folders = new Map();
    this.#foldersByFile = new Map();
    this.#searchFilter = new SearchFilter();
    this.#comparedFiles.clear();
  }

  /** Records the editor's text of a file, and returns whether other open files need a new check. */
  update({ file, text }: OpenFile): { readonly affectsOthers: boolean } {
    const previous = this.#texts.get(file);
    if (text === previous && this.#comparedFiles.has(file)) return { affectsOthers: false };
    this.#comparedFiles.add(file);
    this.#texts.set(file, text);
    if (previous === undefined) this.#documentCaches.set(file, new DocumentCache());
    const isUnchanged = text === previous;
    // The text of a deleted file counts as edited, because the disk has no newer one.
    const isEdited = !isUnchanged || this.isUnsaved(file) || !existsSync(file);
    const state = classifyBuffer({ file, text }, isEdited);
    if (state === 'unsaved') this.#unsavedTexts.set(file, text);
    else this.#unsavedTexts.delete(file);
    if (isUnchanged) return { affectsOthers: false };
    // New text that is already saved may come from `git checkout`, which can change any file.
    const invalidatesFolders =
      state === 'saved' || isKustomizationFile(file) || [text, previous ?? ''].some(mentionsCrd);
    if (invalidatesFolders) this.refresh();
    // A file that was only opened is no reason to check the others again.
    const wasAlreadyOpen = previous !== undefined;
    return { affectsOthers: invalidatesFolders && wasAlreadyOpen };
  }

  /**
   * Records a save. `update` cannot always detect one, because a formatter may rewrite the file on
   * the disk, which then differs from the editor's text.
   */
  markSaved(file: string): void {
    this.#unsavedTexts.delete(file);
  }

  /** Forgets a closed file. If it had unsaved text, other files now see the disk's text again. */
  close(file: string): { readonly affectsOthers: boolean } {
    this.#texts.delete(file);
    this.#documentCaches.delete(file);
    const wasUnsaved = this.#unsavedTexts.delete(file);
    if (wasUnsaved) this.refresh();
    return { affectsOthers: wasUnsaved };
  }

  /** Whether a change on the disk can change a diagnostic. A compiler's output usually cannot. */
  dependsOn(path: string, change: DiskChange): boolean {
    if (this.#texts.has(path)) return true;
    const affectsSearch = (): boolean => this.#searchFilter.isAffected(path, change);
    if (runInDirectory(this.#workingDirectoryOf(path), affectsSearch)) return true;
    // The setting `crds`, a chart or a kustomization may also read a file that no search finds.
    return [...this.#folders.values()].some(
      ({ crdPaths, host }) =>
        crdPaths.overlaps(path) ||
        [...host.surveys.values()].some((it) => findSources(it).overlaps(path)),
    );
  }

  isUnsaved(file: string): boolean {
    return this.#unsavedTexts.has(file);
  }

  /** Checks only the file itself. A file that a kustomization lists as a patch is checked as one. */
  checkAlone(open: OpenFile, signal: AbortSignal): Promise<FileReport> {
    return runInDirectory(this.#workingDirectoryOf(open.file), () =>
      this.#check(open, 'file', signal),
    );
  }

  /** Checks the builds and renderings that use the file. A diagnostic may be in another file. */
  checkRoots(open: OpenFile, signal: AbortSignal): Promise<FileReport> {
    return runInDirectory(this.#workingDirectoryOf(open.file), () =>
      this.#check(open, 'roots', signal),
    );
  }

  async #check(open: OpenFile, scope: CheckScope, signal: AbortSignal): Promise<FileReport> {
    const { file } = open;
    // The map is read before the `await`, so that a `refresh` meanwhile discards this folder too.
    const foldersByFile = this.#foldersByFile;
    const folder = foldersByFile.get(file) ?? (await this.#findFolder(file));
    foldersByFile.set(file, folder);
    const isUnsaved = this.isUnsaved(file);
    const isWithoutPrograms = scope === 'file' || !this.#isTrusted || isUnsaved;
    const options: CollectOptions = {
      postpone: (tree) => this.#postpone(tree, scope),
      builds: this.#builds,
      isWithoutPrograms,
      signal,
    };
    const inputs = await collectInputsOf([file], folder, options);
    const ownInputs = inputs.all.filter(({ name }) => resolve(name) === file);
    const all = scope === 'file' ? ownInputs : inputs.all;
    const result = await reportOnInputs({ ...inputs, all }, open, folder, options);
    const state = classifyBuffer(open, isUnsaved);
    // For a saved file, `checkRoots` follows at once, so `checkAlone` lists nothing as skipped.
    const skipped =
      scope === 'file' && !isUnsaved
        ? []
        : listSkippedChecks({
            file,
            inputs,
            role: folder.host.roles.of(file),
            report: result,
            sources: folder.host.sources,
            catalog: folder.run.catalog,
            isUnsaved,
            isTrusted: this.#isTrusted,
          });
    return toFileReport(state === 'stale' ? withoutFixes(result) : result, skipped);
  }

  /**
   * Returns why a kustomization must not be built now, or undefined to build it. Kustomize reads the
   * disk, so the build waits while any file that it includes is unsaved. The keys of `roles` are the
   * included files.
   */
  #postpone({ roles }: Tree, scope: CheckScope): TreeOutcome | undefined {
    if (!this.#isTrusted) return { type: 'untrusted' };
    const mustWait = scope === 'file' || [...this.#unsavedTexts.keys()].some((it) => roles.has(it));
    return mustWait ? { type: 'postponed' } : undefined;
  }

  /** Returns the directory in which the user would run `validate` for a path. */
  #workingDirectoryOf(path: string): string {
    return (
      this.#editorDirectories.find((it) => isInside(it, path)) ??
      findRepositoryRoot(dirname(path)) ??
      this.#startDirectory
    );
  }

  /** A file's folder is the innermost of its git repository and the editor's directories around it. */
  async #findFolder(file: string): Promise<Folder> {
    const repositoryRoot = findRepositoryRoot(dirname(file));
    const [directory] = this.#editorDirectories
      .concat(repositoryRoot ?? [])
      .filter((it) => isInside(it, file))
      .sort((a, b) => b.length - a.length);
    // A settings file at or above the folder wins, as it does for `validate .` in that folder.
    const settingsFile =
      findNearestFile(directory ?? dirname(file)) ?? findNearestFile(dirname(file));
    // Without such a file, subdirectories may have different settings, each with its own `Folder`.
    const key = JSON.stringify([directory, settingsFile]);
    const folders = this.#folders;
    const folder = folders.get(key) ?? (await this.#loadFolder(file, directory, settingsFile));
    folders.set(key, folder);
    return folder;
  }

  /**
   * @param directory It is undefined if the file has no folder. No CRDs are searched for then,
   *   because the file's own directory may be a huge home directory.
   */
  async #loadFolder(
    file: string,
    directory: string | undefined,
    settingsFile: string | undefined,
  ): Promise<Folder> {
    const editorOptions = { ignoreMissingSchemas: true };
    const configErrors: Diagnostic[] = [];
    const combined = await applySettingsOf(settingsFile, editorOptions).catch((error: unknown) => {
      if (!(error instanceof UsageError) || settingsFile === undefined) throw error;
      configErrors.push(toConfigError(settingsFile, error, 'settings'));
      return applySettingsOf(undefined, editorOptions);
    });
    const baselineFile = findNearestBaseline(
      locateBaseline(combined.settingsFile, directory ?? dirname(file)),
    );
    let baseline: Baseline | undefined;
    try {
      baseline = readBaseline(baselineFile);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      configErrors.push(toConfigError(baselineFile, error, 'a baseline'));
    }
    const run: Run = {
      // An editor has no flags, so messages spell each option as its setting, such as `eachValues`.
      ...prepareRun(combined, (option) => option),
      baseline,
      cacheOf: (name) => this.#documentCaches.get(resolve(name)),
    };
    const sources = new SourceFiles(this.#unsavedTexts);
    const host: Host = { ...createDiskHost(), sources, mayRunGit: this.#isTrusted };
    const schemas = new FolderSchemas(directory, run, host, (url) => this.#downloads.get(url));
    return { run, host, schemas, crdPaths: new PathSet(run.settings.crds), configErrors };
  }
}

function classifyBuffer({ file, text }: OpenFile, isEdited: boolean): BufferState {
  // An editor may change line endings, so they do not count as a difference.
  const normalize = (content: string): string =>
    content.replaceAll('\r\n', '\n').replace(/\n$/, '');
  if (existsSync(file) && normalize(readText(file)) === normalize(text)) return 'saved';
  return isEdited ? 'unsaved' : 'stale';
}

type CollectOptions = Pick<InputOptions, 'postpone' | 'builds' | 'isWithoutPrograms' | 'signal'>;

const collectInputsOf = (
  paths: readonly string[],
  { run, host }: Folder,
  options: CollectOptions,
): Promise<Inputs> => collectInputs({ ...options, paths, kustomize: [], run, host });

async function reportOnInputs(
  inputs: Inputs,
  { text }: OpenFile,
  folder: Folder,
  options: CollectOptions,
): Promise<ValidateReport> {
  const { run, schemas, configErrors } = folder;
  const { signal } = options;
  const loadSchemas = (unknown: readonly KindName[]): Promise<LoadResult> =>
    schemas.load(unknown, text);
  // The baseline checks further files to tell a moved object from a copy. Those checks use the same
  // `options`, so a keystroke or an untrusted workspace starts no build.
  const checkFiles: FileChecker = async (files) => {
    const others = await collectInputsOf(files, folder, options);
    return (await reportOn(others, { ...run, baseline: undefined }, loadSchemas, signal)).findings;
  };
  const { report: result } = await reportOn(inputs, run, loadSchemas, signal, checkFiles);
  return {
    ...result,
    diagnostics: [...result.diagnostics, ...configErrors],
    errors: [...result.errors, ...configErrors.map(({ message }) => message)],
  };
}

/** Removes the fixes, whose positions refer to the disk's text and would damage a stale buffer. */
const withoutFixes = (result: ValidateReport): ValidateReport => ({
  ...result,
  diagnostics: result.diagnostics.map((it) => ({ ...it, fixes: undefined })),
  accepted: (result.accepted ?? []).map((it) => ({ ...it, fixes: undefined })),
});

/** Marks the faulty line of a settings file or a baseline. */
function toConfigError(
  file: string,
  error: UsageError,
  ignoredConfig: 'settings' | 'a baseline',
): Diagnostic {
  const { message } = error;
  const line = error instanceof SettingsError ? error.line : 1;
  const endColumn = (readText(file).split(/\r?\n/)[line - 1]?.length ?? 0) + 1;
  const hint = `until it is corrected, the files are checked without ${ignoredConfig}`;
  return {
    file,
    range: { line, column: 1, endColumn },
    severity: 'error',
    code: 'invalid-value',
    message,
    hint,
  };
}
