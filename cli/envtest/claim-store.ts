// The API server's side of `envtest-assets --embedded-store`. See embedded-store.ts.
import { createWriteStream, existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import type { EtcdConfig } from '../../cluster/flags/etcd-config.ts';
import { partSuffix } from '../../runtime/files/replace-file.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import {
  startEtcdApi,
  type EtcdApiOptions,
  type EtcdServer,
  type Member,
} from '../../store/index.ts';
import {
  claimedMessage,
  claimPath,
  listenRequest,
  loopbackUrl,
  memberPathIn,
  storeFileIn,
  storeFileState,
} from './embedded-store.ts';

/** An etcd without a quorum accepts the connection, but does not respond. */
const claimTimeoutMs = 10_000;

export class StoreClaim {
  readonly etcdStopped: Promise<unknown>;
  readonly #dataDir: string;
  readonly #connection: Socket;
  readonly #listenRequested: Promise<unknown>;
  #etcdApi: Promise<EtcdServer> | undefined;
  #isUsed = false;
  #isSaving = false;

  private constructor(dataDir: string, connection: Socket, response: string) {
    this.#dataDir = dataDir;
    this.#connection = connection;
    this.etcdStopped = new Promise((resolve) => connection.once('close', resolve));
    this.#listenRequested = response.endsWith(listenRequest)
      ? Promise.resolve()
      : new Promise((resolve) => connection.once('data', resolve));
  }

  /**
   * Returns undefined unless the etcd is an unused placeholder. The server must then use it as an
   * external etcd. An unclaimed placeholder then becomes a full etcd. One that grants the claim only
   * after the timeout, as on an overloaded machine, refuses the server, which then fails to start.
   * @throws UsageError if another API server has the data.
   */
  static async request({ endpoints }: EtcdConfig): Promise<StoreClaim | undefined> {
    const [, host, port] = loopbackUrl.exec(endpoints.join()) ?? [];
    if (host === undefined) return undefined;
    const connection = connect(Number(port), host);
    connection.write(`POST ${claimPath} HTTP/1.1\r\nHost: ${host}\r\nContent-Length: 0\r\n\r\n`);
    const response = await readResponse(connection);
    const quotedDir = /^HTTP\/1\.1 200 .*\r\n\r\n\{"dataDir":(".*")\}\n/s.exec(response)?.[1];
    const dataDir = quotedDir === undefined ? undefined : String(JSON.parse(quotedDir));
    // The file shows that the placeholder shares this file system.
    if (dataDir !== undefined && storeFileState(dataDir) === 'claimed')
      return new StoreClaim(dataDir, connection.unref(), response);
    connection.destroy();
    if (response.startsWith('HTTP/1.1 409 '))
      throw new UsageError(`--etcd-servers: ${claimedMessage}`);
    return undefined;
  }

  /** Records that the server has started, so that the store may hold a suite's data. */
  markUsed(): void {
    this.#isUsed = true;
  }

  /** Serves the etcd API once the placeholder has a client. Rejects if it cannot listen. */
  async serveEtcdClients(
    member: Member,
    options: Omit<EtcdApiOptions, 'listenClientUrls'>,
  ): Promise<void> {
    await this.#listenRequested;
    if (this.#isSaving) return;
    this.#etcdApi = startEtcdApi(member, { ...options, listenClientUrls: ['http://127.0.0.1:0'] });
    const [url = ''] = (await this.#etcdApi).urls;
    this.#connection.write(new URL(url).port);
  }

  /**
   * Leaves the data for the next client of etcd. This runs at the end of every suite, and few need
   * it, so it skips the digest and the fsync of `saveSnapshot`.
   */
  async save(member: Member): Promise<void> {
    this.#isSaving = true;
    // A write that etcd's clients saw succeed must be in the snapshot.
    await (await this.#etcdApi?.catch(() => undefined))?.close(0);
    const file = storeFileIn(this.#dataDir);
    // envtest deletes the directory when it stops etcd.
    if (!existsSync(file)) return;
    const { chunks } = await member.maintenance.snapshot();
    await pipeline(chunks, createWriteStream(`${file}${partSuffix}`, { mode: 0o600 }));
    await rename(`${file}${partSuffix}`, file);
  }

  /** Lets the next API server start after this one has failed to. */
  async releaseIfUnused(): Promise<void> {
    if (this.#isUsed) return;
    // The store file goes last, because its absence permits the next claim.
    await rm(memberPathIn(this.#dataDir), { force: true });
    await rm(storeFileIn(this.#dataDir), { force: true });
  }
}

/** Returns the first chunk, which is all of a placeholder's response, or '' if there is none. */
const readResponse = (connection: Socket): Promise<string> =>
  new Promise((resolve) => {
    connection.setTimeout(claimTimeoutMs, () => connection.destroy());
    connection.on('error', () => undefined);
    connection.once('close', () => {
      resolve('');
    });
    connection.once('data', (chunk: Buffer) => {
      connection.setTimeout(0);
      resolve(chunk.toString());
    });
  });
