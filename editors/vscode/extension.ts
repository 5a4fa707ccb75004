// Starts the bundled `frontdesk lsp` for YAML and JSON. The extension has no settings or commands.
import { workspace, type ExtensionContext } from 'vscode';
import { LanguageClient } from 'vscode-languageclient/node';

let client: LanguageClient | undefined;

export async function activate(context: ExtensionContext): Promise<void> {
  const script = context.asAbsolutePath('server/lsp.mjs');
  context.subscriptions.push(
    workspace.onDidGrantWorkspaceTrust(async () => {
      await deactivate();
      await start(script);
    }),
  );
  await start(script);
}

export async function deactivate(): Promise<void> {
  await client?.dispose();
}

function start(script: string): Promise<void> {
  const server = {
    // With the variable below, the editor's own executable runs as Node.js.
    command: process.execPath,
    args: workspace.isTrusted ? [script] : [script, '--untrusted'],
    options: { env: { ...process.env, ELECTRON_RUN_AS_NODE: '1' } },
  };
  client = new LanguageClient('frontdesk', server, {
    documentSelector: ['file', 'untitled'].flatMap((scheme) =>
      ['yaml', 'json'].map((language) => ({ scheme, language })),
    ),
  });
  return client.start();
}
