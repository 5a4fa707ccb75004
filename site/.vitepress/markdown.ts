// Adapts Markdown that is written for GitHub to VitePress.
import { posix } from 'node:path';
import type { MarkdownEnv, MarkdownOptions, MarkdownRenderer } from 'vitepress';

/** GitHub shows a directory's README.md, where a web server shows its index. */
export const toSitePage = (path: string): string => path.replace(/\bREADME\.md/, 'index.md');

/** Keeps Vue from evaluating inline code such as `{{ .Values.name }}`. */
export function escapeInlineCode(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push('escape-inline-code', ({ tokens }) => {
    for (const token of tokens.flatMap(({ children }) => children ?? []))
      if (token.type === 'code_inline') token.attrSet('v-pre', '');
  });
}

type CodeTransformer = NonNullable<MarkdownOptions['codeTransformers']>[number];

const prompt = '$ ';

/** Makes the Copy button of a `console` block copy only the commands, without prompts and output. */
export const copyOnlyCommands: CodeTransformer = {
  code(code) {
    // VitePress passes the language as it is written, and Shiki may resolve it to its own name.
    if (!['console', 'shellsession'].includes(this.options.lang)) return;
    const span = (value: string, className: string) => ({
      type: 'element' as const,
      tagName: 'span',
      properties: { class: className },
      children: [{ type: 'text' as const, value }],
    });
    let hasCommand = false;
    code.children = this.source.split('\n').flatMap((line, n) => {
      const lineBreak = n === 0 ? '' : '\n';
      if (!line.startsWith(prompt)) return span(lineBreak + line, 'vp-copy-ignore output');
      // The copy has a line break only between two commands.
      const separator = span(lineBreak, hasCommand ? '' : 'vp-copy-ignore');
      hasCommand = true;
      return [
        separator,
        span(prompt, 'vp-copy-ignore output'),
        span(line.slice(prompt.length), ''),
      ];
    });
  },
};

/** Matches inline code such as `#lab=figure-8`, but not a placeholder such as `#challenge=NUMBER`. */
const playgroundFragment = /^#(?:lesson|challenge|lab)=[a-z\d-]+$/;

/** Makes each such fragment a link to the playground, which a page on GitHub has no address for. */
export function linkToPlayground(markdown: MarkdownRenderer, playgroundPath: string): void {
  const { rules } = markdown.renderer;
  const renderCode = rules.code_inline;
  rules.code_inline = (tokens, index, ...rest) => {
    const code = renderCode?.(tokens, index, ...rest) ?? '';
    const fragment = tokens[index]?.content ?? '';
    if (!playgroundFragment.test(fragment)) return code;
    const href = markdown.utils.escapeHtml(playgroundPath + fragment);
    // The target keeps VitePress's router from treating the playground as one of its pages.
    return `<a href="${href}" target="_self" title="Open in the playground">${code}</a>`;
  };
}

/**
 * Points each relative link to a page of the site, or else to the file below `sourceUrl`. Without
 * that URL, a link to such a file becomes text, with the file's path as its tooltip.
 */
export function rewriteLinks(markdown: MarkdownRenderer, sourceUrl: string | undefined): void {
  markdown.core.ruler.push('rewrite-links', (state) => {
    const { relativePath = '' }: Partial<MarkdownEnv> = state.env;
    const tokens = state.tokens.flatMap(({ children }) => children ?? []);
    for (const [index, token] of tokens.entries()) {
      const href = token.attrGet('href');
      if (href === null || /^(#|\w+:)/.test(href)) continue;
      const path = posix.join('docs', posix.dirname(relativePath), href);
      if (/^docs\/.*\.md(#|$)/.test(path)) {
        token.attrSet('href', toSitePage(href));
      } else if (sourceUrl !== undefined) {
        token.attrSet('href', `${sourceUrl}/${path}`);
      } else {
        const end = tokens.slice(index).find(({ type }) => type === 'link_close');
        token.attrs = [['title', `In the repository: ${path}`]];
        token.tag = 'span';
        if (end) end.tag = 'span';
      }
    }
  });
}
