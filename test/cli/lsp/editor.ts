// An editor's side of the protocol, for a server in this process or in another one.
import { readFileSync, writeFileSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { PassThrough } from 'node:stream';
import { fileURLToPath, pathToFileURL } from 'node:url';
import {
  createMessageConnection,
  StreamMessageReader,
  StreamMessageWriter,
} from 'vscode-languageserver/node';
import { TextDocument } from 'vscode-languageserver-textdocument';
import { validateManifests } from '../../../checkers/index.ts';
import { LanguageServer } from '../../../cli/lsp/language-server.ts';
import { describeDiagnostic } from '../../../client/diagnostics/render.ts';
import { onTestFinished } from '../../support/cleanup.ts';

export const uriOf = (name) => pathToFileURL(resolve(name)).href;
const linesOf = (first, last = first) => ({
  start: { line: first, character: 0 },
  end: { line: last, character: 0 },
});

export class Editor {
  readonly connection;
  /** Each notification with diagnostics, in order. */
  readonly published = [];
  /** The diagnostics about skipped checks are kept apart, as messages by URI. */
  readonly #notes = new Map();
  readonly messages = [];
  readonly registrations = [];
  readonly #documents = new Map();

  constructor(fromServer, toServer) {
    this.connection = createMessageConnection(
      new StreamMessageReader(fromServer),
      new StreamMessageWriter(toServer),
    );
    this.connection.onNotification('textDocument/publishDiagnostics', (params) => {
      const { uri, diagnostics } = params;
      const isNote = ({ code }) => code === 'not-checked';
      this.published.push({ ...params, diagnostics: diagnostics.filter((it) => !isNote(it)) });
      this.#notes.set(
        uri,
        diagnostics.filter(isNote).map(({ message }) => message),
      );
    });
    this.connection.onNotification('window/showMessage', ({ message }) => {
      this.messages.push(message);
    });
    this.connection.onRequest('client/registerCapability', ({ registrations }) => {
      this.registrations.push(...registrations);
    });
    this.connection.listen();
  }

  /** Starts a server in this process, for the working directory. */
  static async start({ folders = ['.'], textDocument = undefined, ...options } = {}) {
    const [toServer, fromServer] = [new PassThrough(), new PassThrough()];
    const server = new LanguageServer(toServer, fromServer, {
      isTrusted: true,
      pauseMs: 0,
      ...options,
    });
    const editor = new Editor(fromServer, toServer);
    onTestFinished(async () => {
      await editor.connection.sendRequest('shutdown');
      toServer.end();
      await server.ended;
      editor.connection.dispose();
    });
    await editor.initialize(folders, textDocument);
    return editor;
  }

  async initialize(folders = ['.'], textDocument = undefined) {
    const result = await this.connection.sendRequest('initialize', {
      processId: null,
      rootUri: null,
      workspaceFolders: folders.map((name) => ({ name, uri: uriOf(name) })),
      capabilities: {
        textDocument,
        workspace: { workspaceFolders: true, didChangeWatchedFiles: { dynamicRegistration: true } },
      },
    });
    this.notify('initialized', {});
    return result;
  }

  notify(method, params) {
    void this.connection.sendNotification(method, params);
  }

  textOf = (name) => this.#documents.get(name).getText();
  versionOf = (name) => this.#documents.get(name).version;

  open(name, text = readFileSync(name, 'utf8')) {
    const uri = uriOf(name);
    this.#documents.set(name, TextDocument.create(uri, 'yaml', 1, text));
    this.notify('textDocument/didOpen', {
      textDocument: { uri, languageId: 'yaml', version: 1, text },
    });
  }

  close(name) {
    this.#documents.delete(name);
    this.notify('textDocument/didClose', { textDocument: { uri: uriOf(name) } });
  }

  /** Replaces the text between two offsets, with an incremental change. */
  splice(name, start, end, text) {
    const document = this.#documents.get(name);
    const range = { start: document.positionAt(start), end: document.positionAt(end) };
    this.#change(name, [{ range, text }]);
  }

  replace(name, old, text) {
    const start = this.textOf(name).indexOf(old);
    if (start < 0) throw new Error(`${name} does not have ${old}`);
    this.splice(name, start, start + old.length, text);
  }

  apply(name, { edit }) {
    const edits = edit.changes[uriOf(name)];
    this.#change(name, [{ text: TextDocument.applyEdits(this.#documents.get(name), edits) }]);
  }

  #change(name, contentChanges) {
    const document = this.#documents.get(name);
    TextDocument.update(document, contentChanges, document.version + 1);
    const textDocument = { uri: document.uri, version: document.version };
    this.notify('textDocument/didChange', { textDocument, contentChanges });
  }

  save(name) {
    writeFileSync(name, this.textOf(name));
    this.notify('textDocument/didSave', { textDocument: { uri: uriOf(name) } });
  }

  /** Changes a file as another program would, and reports that as a file watcher does. */
  writeToDisk(name, text) {
    writeFileSync(name, text);
    this.notify('workspace/didChangeWatchedFiles', { changes: [{ uri: uriOf(name), type: 2 }] });
  }

  /** Lines count from 1. By default, this returns the fixes of the whole file. */
  fixes(name, line) {
    return this.connection.sendRequest('textDocument/codeAction', {
      textDocument: { uri: uriOf(name) },
      range: line === undefined ? linesOf(0, 2 ** 30) : linesOf(line - 1),
      context: { diagnostics: [] },
    });
  }

  /** The server answers a request for a line without a fix only after its pending checks. */
  settle = () => this.fixes('.', 1);

  /** Resolves to what the editor shows when no check is pending. */
  async diagnostics(name) {
    await this.settle();
    return this.published.findLast(({ uri }) => uri === uriOf(name))?.diagnostics;
  }

  async notes(name) {
    await this.settle();
    return this.#notes.get(uriOf(name));
  }

  /** Resolves to lines such as `base/web.yaml:13 missing-field`, for all files. */
  async summary() {
    await this.settle();
    const last = new Map(this.published.map(({ uri, diagnostics }) => [uri, diagnostics]));
    return [...last]
      .flatMap(([uri, diagnostics]) =>
        diagnostics.map(
          ({ range, code }) =>
            `${relative('.', fileURLToPath(uri))}:${range.start.line + 1} ${code}`,
        ),
      )
      .sort();
  }
}

/** Returns a diagnostic of the protocol in the terms of `validate`. */
export const describeShown = ({ range: { start, end }, severity, code, message }) =>
  `${start.line + 1}:${start.character + 1}-${end.character + 1} ${severity === 1 ? 'error' : 'warning'} ${code}: ${message}`;

/** Resolves to what `validate` prints for a file, in the form of `describeShown`. */
export async function describeValidated(name, paths = name) {
  const { diagnostics } = await validateManifests({ paths, ignoreMissingSchemas: true });
  return describeReported(name, diagnostics);
}

export function describeReported(name, diagnostics) {
  return diagnostics
    .filter(({ file }) => file === name)
    .map((it) => {
      const { line, column, endColumn } = it.range;
      return `${line}:${column}-${endColumn} ${it.severity} ${it.code}: ${describeDiagnostic(it)}`;
    });
}
