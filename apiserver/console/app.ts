// The page's own small server: its files, the stream of facts, the registry at a moment, and orders. On this machine only.
import { readFile } from 'node:fs/promises';
import express, { type Express, type NextFunction, type Request, type Response } from 'express';
import { drained } from '../http/response/wait-for-drain.js';
import { StoreError } from '../../store/index.js';
import type { UserInfo } from '../apimachinery/user-info.js';
import { laterTurn } from '../../runtime/scheduler/yield.js';
import { bundlePath } from '../paths.js';
import { AtOnce, TooMuchAsked } from './concurrency-limit.js';
import type { Chronicle } from './event-buffer.js';
import type { Door, Viewer } from './session-auth.js';
import { EventStream } from './event-stream.js';
import type { KeyPage } from './key-list.js';
import { OrderRefused } from './control-commands.js';
import { PerfettoFile } from './perfetto.js';
import { isCompacted, type Registry } from './key-browser.js';
import type { Sight } from './viewer-permissions.js';
import { readOrder, type Order } from './events.js';

export interface AppParts {
  readonly door: Door;
  readonly chronicle: Chronicle;
  readonly registry: Registry;
  readonly sight: Sight;
  /** What each stream begins with. `user`: who looks, unless it is the owner of the link. */
  readonly hello: (user: UserInfo | undefined) => Promise<object>;
  /** Undefined: viewers only look. Throws OrderRefused. */
  readonly give: ((order: Order) => Promise<void> | void) | undefined;
  readonly now: () => number;
}

const files: Readonly<Record<string, string>> = {
  '/': 'text/html; charset=utf-8',
  '/page.js': 'text/javascript; charset=utf-8',
  '/page.css': 'text/css; charset=utf-8',
};

const securityHeaders = {
  'Content-Security-Policy':
    "default-src 'self'; img-src 'self' data:; frame-ancestors 'none'; base-uri 'none'; form-action 'none'",
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
  'Cache-Control': 'no-store',
};

const traceSecondsMax = 300;
const streamsMax = 64;
/** The others are for who runs the server: a token opens the page as often as its user likes. */
const usersStreamsMax = 48;
const listingsMax = 8;
const unreadMaxMs = 60_000;

type Answer = (request: Request, response: Response, viewer: Viewer) => Promise<void> | void;

export function consoleApp(parts: AppParts): Express {
  const app = express();
  app.disable('x-powered-by');
  app.use((request, response, next) => {
    response.set(securityHeaders);
    const refusal = parts.door.refuses(request.headers, request.path === '/');
    if (refusal) response.status(refusal.code).json({ message: refusal.message });
    else next();
  });
  app.get('/', enter(parts.door));
  const forViewers =
    (answer: Answer) =>
    (request: Request, response: Response, next: NextFunction): void => {
      const serve = async (): Promise<void> => {
        const viewer = parts.door.viewerOf(request.headers);
        if (viewer !== undefined && (await viewer.isWelcome())) {
          await answer(request, response, viewer);
          return;
        }
        const message = 'open the link that the server printed: it lets this browser in';
        response.status(401);
        // Who types the address has only read this when he sees it.
        if (request.path === '/') response.type('text/plain').send(`${message}\n`);
        else response.json({ message });
      };
      serve().catch(next);
    };
  for (const path of Object.keys(files)) app.get(path, forViewers(sendFile));
  for (const [path, open] of Object.entries(pages)) app.get(path, forViewers(open(parts)));
  app.post('/orders', express.json({ limit: 4096 }), forViewers(takeOrder(parts)));
  app.use((_request: Request, response: Response) => {
    response.status(404).json({ message: 'there is no such page' });
  });
  app.use(failure(parts.registry));
  return app;
}

/** A link's token becomes a cookie and leaves the address. */
const enter =
  (door: Door) =>
  (request: Request, response: Response, next: NextFunction): void => {
    const { token } = request.query;
    if (typeof token !== 'string') {
      next();
      return;
    }
    door.enter(token).then((secret) => {
      // Lax: the link may have been clicked on another site, such as a web terminal, and this answer leads on.
      if (secret !== undefined)
        response.cookie(door.cookieName, secret, { httpOnly: true, sameSite: 'lax', path: '/' });
      // Who is in already may click the old link again.
      if (secret !== undefined || door.viewerOf(request.headers)) response.redirect(303, '/');
      else
        response
          .status(401)
          .type('text/plain')
          .send('This link was used, or is too old: take the newest that the server printed.\n');
    }, next);
  };

async function sendFile({ path }: Request, response: Response): Promise<void> {
  const name = path === '/' ? 'index.html' : path.slice(1);
  const bytes = await readFile(bundlePath(`frontdesk/console/${name}`));
  response.type(files[path] ?? '').send(bytes);
}

const wholeNumber = (value: unknown): number => {
  const text = typeof value === 'string' ? value : '0';
  const found = /^\d{1,15}$/.test(text) ? Number(text) : -1;
  if (found < 0)
    throw new OrderRefused(`a revision is a whole number, not ${JSON.stringify(text)}`);
  return found;
};

/** A hundred thousand keys are no single answer to build: each page is written when the last was read. */
async function sendPages(response: Response, pages: AsyncIterable<KeyPage>): Promise<void> {
  response.setTimeout(unreadMaxMs, () => response.destroy());
  let isFirst = true;
  for await (const { keys, revision, count } of pages) {
    if (response.destroyed) return;
    if (isFirst) response.type('json').write(`{"revision":${revision},"count":${count},"keys":[[]`);
    isFirst = false;
    if (!response.write(`,${JSON.stringify(keys)}`)) await drained(response);
  }
  response.end(']}');
}

const pages: Readonly<Record<string, (parts: AppParts) => Answer>> = {
  '/events':
    ({ chronicle, hello, sight }) =>
    (_request, response, { user, isWelcome }) => {
      const max = user === undefined ? streamsMax : usersStreamsMax;
      if (chronicle.readers >= max)
        throw new TooMuchAsked(`${max} pages are open: close one first`);
      new EventStream(response, chronicle, () => hello(user), sight.of(user), isWelcome).run();
    },
  '/keys': ({ registry, sight }) => {
    const listings = new AtOnce(listingsMax);
    return async ({ query }, response, { user }) => {
      const revision = wholeNumber(query['revision']);
      const mayRead = sight.of(user) ?? (() => true);
      await listings.run(() => sendPages(response, registry.keys(revision, mayRead)));
    };
  },
  '/key': ({ registry, sight }) => {
    const readings = new AtOnce(listingsMax);
    return async ({ query }, response, { user }) => {
      const key = typeof query['key'] === 'string' ? query['key'] : '';
      const isSeen = key.startsWith(`${registry.root}/`) && sight.of(user)?.(key) !== false;
      const reveals = query['reveal'] === '1';
      const revision = wholeNumber(query['revision']);
      const found = isSeen
        ? await readings.run(() => registry.key(key, revision, reveals))
        : undefined;
      if (found) response.json(found);
      else response.status(404).json({ message: `there is no key ${key}` });
    };
  },
  '/table': ({ registry, sight, now }) => {
    const tables = new AtOnce(listingsMax);
    return async ({ query }, response, { user }) => {
      const folder = typeof query['folder'] === 'string' ? query['folder'] : '';
      if (!folder.startsWith(`${registry.root}/`) || !folder.endsWith('/'))
        throw new OrderRefused(`there is no folder ${folder}`);
      const revision = wholeNumber(query['revision']);
      const nowMs = wholeNumber(query['at']) || now();
      const mayRead = sight.of(user) ?? (() => true);
      const asked = { folder, revision, nowMs };
      response.json(await tables.run(() => registry.table(asked, mayRead)));
    };
  },
  '/trace':
    ({ chronicle, now }) =>
    async ({ query }, response, { user }) => {
      if (user !== undefined) throw new OrderRefused('only who runs the server may take a trace');
      const seconds = Math.min(wholeNumber(query['seconds']) || 5, traceSecondsMax);
      const sinceMs = now() - seconds * 1000;
      const file = new PerfettoFile();
      response.attachment('frontdesk-trace.json');
      for (const { facts } of chronicle.remembered) {
        response.write(file.add(facts.filter(({ at }) => at >= sinceMs)));
        await laterTurn();
      }
      response.end(file.end(now()));
    },
};

const takeOrder =
  ({ give }: AppParts): Answer =>
  async ({ body }, response, { user }) => {
    if (give === undefined || user !== undefined) {
      const message =
        user === undefined
          ? 'this page only looks: start the server with --console=control to let it act'
          : 'only who runs the server may give orders';
      response.status(403).json({ message });
      return;
    }
    const order = readOrder(body);
    if (order === undefined) throw new OrderRefused('this is no order');
    await give(order);
    response.status(204).end();
  };

const failure =
  (registry: Registry) =>
  // Express knows a handler of errors by its four parameters.
  (error: unknown, _request: Request, response: Response, next: NextFunction): void => {
    if (response.headersSent) {
      next(error);
      return;
    }
    const message = error instanceof Error ? error.message : 'this failed';
    if (isCompacted(error)) {
      registry.reach().then(({ oldest }) => {
        const said = `this moment is compacted away: the oldest there is has revision ${oldest}`;
        response.status(410).json({ message: said, oldest });
      }, next);
      return;
    }
    response.status(codeOf(error)).json({ message });
  };

const codeOf = (error: unknown): number => {
  // Express says by it what is wrong with a body.
  if (error instanceof Error && 'status' in error && typeof error.status === 'number')
    return error.status;
  if (error instanceof OrderRefused) return 400;
  if (error instanceof TooMuchAsked) return 429;
  if (!(error instanceof StoreError)) return 500;
  // Else it has no leader, or is too slow.
  return error.code === 'future-revision' ? 400 : 503;
};
