// Runs the members and the console's backend, as `frontdesk learn` does for processes.
import { ConsoleBackend } from '../../console/console-backend.ts';
import { ConsoleRequestError } from '../../console/control-commands.ts';
import type { ControlCommand } from '../../console/events.ts';
import type { MemberProcesses, RestoreResult } from '../../console/member-link.ts';
import {
  controlHandler,
  routes,
  sendError,
  type RouteHandler,
  type RouteResponse,
} from '../../console/routes.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { decodeUtf8 } from '../../runtime/text/utf8.ts';
import { openBytes } from '../../store/backup/byte-source.ts';
import type { Sink } from './channel.ts';
import type { MemberWorker } from './member-worker.ts';
import { Members } from './members.ts';
import { PauseGate } from './pause-gate.ts';
import type { Assets, MemberCount, PlainRequest, ResponsePart } from './protocol.ts';
import { restoreMembers } from './restore.ts';
import { SinkResponse } from './sink-response.ts';
import { suspendableClock } from './suspendable-clock.ts';
import type { RestoreOptions } from './etcd-protocol.ts';

/** The page's user owns the cluster, so there is no login. */
const owner = { user: undefined, isStillValid: () => Promise.resolve(true) };

export class Supervisor {
  readonly members: Members;
  readonly #console: ConsoleBackend;
  readonly #routes: ReadonlyMap<string, RouteHandler>;
  readonly #clock = suspendableClock(systemClock);
  /** Holds back the console's polls, which would keep a suspended cluster busy. */
  readonly #gate = new PauseGate();
  /** The snapshot that is being restored. */
  #restoring:
    | { readonly snapshot: Uint8Array; readonly options: RestoreOptions | undefined }
    | undefined;
  #hasStarted = false;

  constructor(assets: Assets, memberCount: MemberCount) {
    this.members = new Members(assets, memberCount, (member, state) => {
      if (this.#hasStarted)
        this.#console.publish({ type: 'state', at: systemClock.now(), member, state });
    });
    const options = {
      store: this.members.store,
      keyRoot: '/registry',
      showsAllKeys: true,
      links: this.members.all,
      clock: this.#clock,
      mayControl: true,
      processes: this.#processes(),
      hasLog: true,
      hasSimulation: true,
      alwaysRecord: true,
    };
    this.#console = new ConsoleBackend(options, () => {
      throw new ConsoleRequestError('the playground needs no login link');
    });
    const handlers = Object.entries({ ...routes, '/commands': controlHandler });
    this.#routes = new Map(
      handlers.map(([path, create]) => [path, create(this.#console.routeDeps)]),
    );
  }

  async start(): Promise<void> {
    // The lessons start the controllers when they need them.
    for (const member of this.members.all)
      member.sendCommand({ type: 'controllers', isRunning: false });
    await this.members.startAll();
    this.#hasStarted = true;
    this.#console.start();
  }

  control(command: ControlCommand): Promise<string> {
    return this.#console.execute(command);
  }

  /** All clocks stop together, so no member misses a heartbeat. */
  setSuspended(isSuspended: boolean): void {
    for (const member of this.members.all) member.setSuspended(isSuspended);
    this.#clock.setSuspended(isSuspended);
    if (isSuspended) this.#gate.pause();
    else this.#gate.resume();
  }

  async restore(snapshot: Uint8Array, fileName: string, options?: RestoreOptions): Promise<string> {
    this.#rejectWhileRestoring();
    this.#restoring = { snapshot, options };
    try {
      return await this.control({ type: 'restore', file: fileName });
    } finally {
      this.#restoring = undefined;
    }
  }

  async serveConsole(sink: Sink<ResponsePart>, { path: url, body }: PlainRequest): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#gate.run(resolve);
    });
    const { pathname: path, searchParams } = new URL(url, 'http://console/');
    const sinkResponse = new SinkResponse(sink);
    // Safe because the routes call only the methods that SinkResponse has.
    const response = sinkResponse as unknown as RouteResponse;
    const serve = async (): Promise<void> => {
      const route = this.#routes.get(path);
      if (route === undefined) throw new ConsoleRequestError('page not found');
      const parsed: unknown = body && JSON.parse(decodeUtf8(body));
      await route({ query: Object.fromEntries(searchParams), body: parsed }, response, owner);
    };
    serve()
      .catch((error: unknown) => sendError(error, response, this.#console.routeDeps.keyBrowser))
      .catch(() => response.destroy());
    await sinkResponse.finished;
  }

  #processes(): MemberProcesses {
    const find = (name: string): MemberWorker | undefined => {
      this.#rejectWhileRestoring();
      return this.members.all.find((member) => member.name === name);
    };
    return {
      kill: (name) => find(name)?.kill(),
      pause: (name) => find(name)?.pause(),
      // A member may be killed again before it is ready. Its state shows the result.
      start: (name) => void find(name)?.start().catch(console.info),
      join: (name, members) => void find(name)?.join(members).catch(console.info),
      peerUrlOf: (name) => find(name)?.peerUrl ?? '',
      range: (name, query) => this.members.connect([name]).call('range', query),
      restore: async (file, onReplaced): Promise<RestoreResult> => {
        if (this.#restoring === undefined) throw new ConsoleRequestError(`${file} does not exist`);
        const { snapshot, options } = this.#restoring;
        return restoreMembers(this.members, openBytes(file, snapshot), onReplaced, options);
      },
    };
  }

  #rejectWhileRestoring(): void {
    if (this.#restoring)
      throw new ConsoleRequestError('a restore is in progress; try again shortly');
  }
}
