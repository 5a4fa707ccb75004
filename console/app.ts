// The console's Express app: login, static files and the routes of routes.ts. It is served on
// loopback only.
import { readFile } from 'node:fs/promises';
import { bundlePath } from '../apiserver/paths.js';
import { abortOnStall, defaultStallTimeoutMs } from '../runtime/net/stalled-client.js';
import { controlHandler, routes, sendError, type RouteDeps } from './routes.js';
import type { SessionAuth, Viewer } from './session-auth.js';
import express, { type Express, type NextFunction, type Request, type Response } from 'express';

interface ConsoleAppDeps extends RouteDeps {
  readonly auth: SessionAuth;
}

type ViewerHandler = (request: Request, response: Response, viewer: Viewer) => Promise<void> | void;

const contentTypeByPath: Readonly<Record<string, string>> = {
  '/': 'text/html; charset=utf-8',
  '/page.js': 'text/javascript; charset=utf-8',
  '/chunk.js': 'text/javascript; charset=utf-8',
  '/lab-dialog.js': 'text/javascript; charset=utf-8',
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

export function createConsoleApp(deps: ConsoleAppDeps): Express {
  const app = express();
  app.disable('x-powered-by');
  app.use((request, response, next) => {
    abortOnStall(response, defaultStallTimeoutMs, () => response.destroy());
    response.set(securityHeaders);
    const rejection = deps.auth.checkOrigin(request.headers, request.path === '/');
    if (rejection) response.status(rejection.code).json({ message: rejection.message });
    else next();
  });
  app.get('/', loginHandler(deps.auth));
  const requireSession =
    (handler: ViewerHandler) =>
    (request: Request, response: Response, next: NextFunction): void => {
      const serve = async (): Promise<void> => {
        const viewer = deps.auth.viewerOf(request.headers);
        if (viewer !== undefined && (await viewer.isStillValid())) {
          await handler(request, response, viewer);
          return;
        }
        const message = 'not authenticated: open the link that the server printed';
        response.status(401);
        // Plain text, because a browser displays this response directly.
        if (request.path === '/') response.type('text/plain').send(`${message}\n`);
        else response.json({ message });
      };
      serve().catch(next);
    };
  for (const path of Object.keys(contentTypeByPath)) app.get(path, requireSession(sendFile));
  for (const [path, createHandler] of Object.entries(routes))
    app.get(path, requireSession(createHandler(deps)));
  app.post('/commands', express.json({ limit: 4096 }), requireSession(controlHandler(deps)));
  app.use((_request: Request, response: Response) => {
    response.status(404).json({ message: 'page not found' });
  });
  // Express recognizes an error handler by its four parameters.
  app.use((error: unknown, _request: Request, response: Response, next: NextFunction) => {
    sendError(error, response, deps.keyBrowser).catch(next);
  });
  return app;
}

/**
 * Exchanges the link's token for a session cookie, and redirects to remove the token from the URL.
 */
const loginHandler =
  (auth: SessionAuth) =>
  (request: Request, response: Response, next: NextFunction): void => {
    const { token } = request.query;
    if (typeof token !== 'string') {
      next();
      return;
    }
    auth.login(token).then((secret) => {
      // SameSite is Lax because the link may be clicked on another site, such as a web terminal,
      // and the cookie must be sent with the redirect.
      if (secret !== undefined)
        response.cookie(auth.cookieName, secret, { httpOnly: true, sameSite: 'lax', path: '/' });
      // A browser that already has a session may open a used link again.
      if (secret !== undefined || auth.viewerOf(request.headers)) response.redirect(303, '/');
      else
        response
          .status(401)
          .type('text/plain')
          .send(
            'This link has already been used. For a new one, run `frontdesk learn link` or `kubectl get --raw /debug/console-link`.\n',
          );
    }, next);
  };

async function sendFile({ path }: Request, response: Response): Promise<void> {
  const name = path === '/' ? 'index.html' : path.slice(1);
  const bytes = await readFile(bundlePath(`frontdesk/console/${name}`));
  response.type(contentTypeByPath[path] ?? '').send(bytes);
}
