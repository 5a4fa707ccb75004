// Connects an editor to the workspace of `validate`. It has no rules and no settings of its own.
// https://microsoft.github.io/language-server-protocol/specifications/lsp/3.17/specification/
import { dirname, join, relative, resolve } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { fileURLToPath, pathToFileURL } from 'node:url';
import {
  CodeActionKind,
  createConnection,
  DidChangeWatchedFilesNotification,
  ErrorCodes,
  FileChangeType,
  LSPErrorCodes,
  ResponseError,
  StreamMessageReader,
  StreamMessageWriter,
  TextDocuments,
  TextDocumentSyncKind,
  type CancellationToken,
  type ClientCapabilities,
  type CodeAction,
  type CodeActionParams,
  type Connection,
  type FileEvent,
  type InitializeParams,
  type InitializeResult,
} from 'vscode-languageserver/node';
import { TextDocument } from 'vscode-languageserver-textdocument';
import { fallBackOnError } from '../../checkers/fall-back-on-error.ts';
import { isInside } from '../../checkers/repository/files/root.ts';
import { realPathOf } from '../../checkers/validate/survey.ts';
import type { FileReport } from '../../checkers/validate/workspace/file-report.ts';
import {
  Workspace,
  type OpenFile,
  type WorkspaceOptions,
} from '../../checkers/validate/workspace/workspace.ts';
import { describeFailure } from '../../client/describe-failure.ts';
import { CheckQueue } from './check-queue.ts';
import { listCodeActions } from './protocol-types.ts';
import { Results, type CheckedDocument } from './results.ts';

export interface LanguageServerOptions extends WorkspaceOptions {
  /** The pause in typing after which a document is checked. */
  readonly pauseMs?: number;
}

/** A kustomization may name any file or directory, and a chart may read any of its files. */
const watchers = [{ globPattern: '**/*' }];
const unsearchedPath = /\/(?:\.git|node_modules)\//;

/** Returns undefined for a document that is not a local file, such as an old revision in a diff. */
const pathOf = (uri: string): string | undefined =>
  fallBackOnError(undefined, () => realPathOf(fileURLToPath(uri)));

/** A buffer without a name is checked as a new file of the first folder. */
const pathOfUntitled = (uri: string, folder = '.'): string | undefined =>
  uri.startsWith('untitled:') ? resolve(folder, `${encodeURIComponent(uri)}.yaml`) : undefined;

export class LanguageServer {
  /** Resolves when the editor has closed the input. */
  readonly ended: Promise<void>;
  readonly #connection: Connection;
  readonly #documents = new TextDocuments(TextDocument);
  /** The real path of each open file at the time of opening, by its URI. */
  readonly #files = new Map<string, string>();
  readonly #workspace: Workspace;
  readonly #results: Results;
  readonly #queue: CheckQueue;
  #capabilities: ClientCapabilities = {};
  #state: 'new' | 'running' | 'shut-down' = 'new';
  #folderUris: readonly string[] = [];
  /** The real paths of the folders. */
  #directories: readonly string[] = [];

  constructor(
    input: Readable,
    output: Writable,
    { pauseMs = 150, ...options }: LanguageServerOptions,
  ) {
    // Given plain streams, the library would exit at their end, in the middle of a build.
    this.#connection = createConnection(
      new StreamMessageReader(input),
      new StreamMessageWriter(output),
    );
    this.#workspace = new Workspace(options, () => {
      this.#refresh();
    });
    this.#results = new Results(this.#connection, (file) => this.#uriOf(file));
    this.#queue = new CheckQueue((uris, signal) => this.#check(uris, signal), pauseMs);
    this.ended = new Promise((onEnd) => input.once('end', onEnd).once('close', onEnd)).then(() =>
      this.#stop(),
    );
    this.#listen();
  }

  #stop(): Promise<void> {
    this.#workspace.stop();
    return this.#queue.stop();
  }

  #listen(): void {
    const connection = this.#connection;
    connection.onInitialize((params) => this.#initialize(params));
    connection.onInitialized(() => {
      this.#subscribe();
    });
    connection.onDidChangeWatchedFiles(({ changes }) => {
      if (changes.some((change) => this.#isRelevant(change))) this.#refresh();
    });
    connection.onCodeAction((params, token) => {
      this.#requireRunning();
      return this.#findCodeActions(params, token);
    });
    connection.onShutdown(() => {
      this.#requireRunning();
      this.#state = 'shut-down';
      return this.#stop();
    });
    this.#documents.onDidChangeContent(({ document }) => {
      this.#change(document);
    });
    this.#documents.onDidSave(({ document }) => {
      this.#save(document.uri);
    });
    this.#documents.onDidClose(({ document }) => {
      this.#close(document.uri);
    });
    this.#documents.listen(connection);
    connection.listen();
  }

  #requireRunning(): void {
    if (this.#state === 'new')
      throw new ResponseError(ErrorCodes.ServerNotInitialized, 'send initialize first');
    if (this.#state === 'shut-down')
      throw new ResponseError(ErrorCodes.InvalidRequest, 'the server has shut down');
  }

  #isRelevant({ uri, type }: FileEvent): boolean {
    const path = unsearchedPath.test(uri) ? undefined : pathOf(uri);
    const change = type === FileChangeType.Changed ? 'content' : 'existence';
    return path !== undefined && this.#workspace.dependsOn(path, change);
  }

  #initialize(params: InitializeParams): InitializeResult {
    this.#state = 'running';
    this.#capabilities = params.capabilities;
    this.#results.supportsRelatedInformation =
      params.capabilities.textDocument?.publishDiagnostics?.relatedInformation === true;
    // oxlint-disable-next-line typescript/no-deprecated -- Some editors send only this.
    const { workspaceFolders, rootUri } = params;
    this.#setFolders(workspaceFolders?.map(({ uri }) => uri) ?? (rootUri ? [rootUri] : []));
    return {
      serverInfo: { name: 'frontdesk' },
      capabilities: {
        textDocumentSync: { openClose: true, change: TextDocumentSyncKind.Incremental, save: true },
        codeActionProvider: { codeActionKinds: [CodeActionKind.QuickFix] },
        workspace: { workspaceFolders: { supported: true, changeNotifications: true } },
      },
    };
  }

  #subscribe(): void {
    const { client, workspace, console } = this.#connection;
    const { didChangeWatchedFiles, workspaceFolders } = this.#capabilities.workspace ?? {};
    if (didChangeWatchedFiles?.dynamicRegistration === true)
      client.register(DidChangeWatchedFilesNotification.type, { watchers }).catch(() => {
        console.warn('the editor watches no files, so a change on the disk counts after a save');
      });
    if (workspaceFolders === true)
      workspace.onDidChangeWorkspaceFolders(({ added, removed }) => {
        const kept = this.#folderUris.filter((uri) => !removed.some((it) => it.uri === uri));
        this.#setFolders([...kept, ...added.map(({ uri }) => uri)]);
        this.#refresh();
      });
  }

  #setFolders(uris: readonly string[]): void {
    this.#folderUris = uris;
    this.#directories = uris.flatMap((uri) => pathOf(uri) ?? []);
    this.#workspace.setFolders(this.#directories);
  }

  /** An editor that has opened a folder through a link knows its files only by that name. */
  #uriOf(file: string): string {
    for (const uri of this.#folderUris) {
      const directory = pathOf(uri);
      if (directory !== undefined && isInside(directory, file))
        return pathToFileURL(join(fileURLToPath(uri), relative(directory, file))).href;
    }
    return pathToFileURL(file).href;
  }

  #change(document: TextDocument): void {
    const { uri } = document;
    const file = this.#files.get(uri) ?? pathOf(uri) ?? pathOfUntitled(uri, this.#directories[0]);
    if (file === undefined) return;
    this.#files.set(uri, file);
    const { affectsOthers } = this.#workspace.update({ file, text: document.getText() });
    this.#queue.interrupt(uri);
    if (affectsOthers) this.#refresh();
  }

  #save(uri: string): void {
    const file = this.#files.get(uri);
    if (file !== undefined) {
      this.#workspace.markSaved(file);
      this.#queue.interrupt(uri);
    }
    this.#refresh();
  }

  #close(uri: string): void {
    const file = this.#files.get(uri);
    if (file === undefined) return;
    this.#files.delete(uri);
    this.#results.delete(uri);
    this.#queue.interrupt(uri);
    if (this.#workspace.close(file).affectsOthers) this.#refresh();
  }

  #refresh(): void {
    this.#workspace.refresh();
    this.#queue.add([...this.#files.keys()]);
  }

  /** Each change of a document aborts the signal, so no result is sent for an outdated text. */
  async #check(uris: readonly string[], signal: AbortSignal): Promise<void> {
    const workspace = this.#workspace;
    const documents = uris.flatMap((uri): (OpenFile & CheckedDocument)[] => {
      const [document, file] = [this.#documents.get(uri), this.#files.get(uri)];
      if (document === undefined || file === undefined) return [];
      return [{ uri, file, version: document.version, text: document.getText() }];
    });
    for (const document of documents) workspace.update(document);
    const publish = async (
      document: CheckedDocument,
      pending: Promise<FileReport>,
    ): Promise<void> => {
      const report = await pending.catch((error: unknown) => ({
        directory: dirname(document.file),
        diagnostics: [],
        skipped: [],
        errors: [describeFailure(error).line],
      }));
      signal.throwIfAborted();
      this.#results.set(document, report);
    };
    // A build may take seconds, so each new text first gets the errors that need none.
    for (const document of documents) {
      const isNew = this.#results.diagnosticsOf(document.uri, document.version) === undefined;
      if (isNew || workspace.isUnsaved(document.file))
        await publish(document, workspace.checkAlone(document, signal));
    }
    for (const document of documents)
      if (!workspace.isUnsaved(document.file))
        await publish(document, workspace.checkRoots(document, signal));
  }

  async #findCodeActions(
    { textDocument: { uri }, range, context: { only } }: CodeActionParams,
    token: CancellationToken,
  ): Promise<CodeAction[]> {
    const { textDocument } = this.#capabilities;
    // A client that lists none of its abilities is taken to have the usual ones.
    const takesLiterals =
      textDocument === undefined || textDocument.codeAction?.codeActionLiteralSupport !== undefined;
    if (!takesLiterals || only?.includes(CodeActionKind.QuickFix) === false) return [];
    const version = this.#documents.get(uri)?.version ?? -1;
    // The first result for this text comes before any build.
    await Promise.race([
      this.#results.untilChecked(uri, version),
      this.#queue.untilIdle(),
      new Promise((onCancel) => token.onCancellationRequested(onCancel)),
    ]);
    if (token.isCancellationRequested)
      throw new ResponseError(LSPErrorCodes.RequestCancelled, 'the request was cancelled');
    if (version !== this.#documents.get(uri)?.version) return [];
    return listCodeActions(uri, this.#results.diagnosticsOf(uri, version) ?? [], range);
  }
}
