// Builds the pages of docs/ into dist/site/manual. ../README.md describes the variables.
import { fileURLToPath } from 'node:url';
import { slug } from 'github-slugger';
import { defineConfig } from 'vitepress';
import {
  copyOnlyCommands,
  escapeInlineCode,
  linkToPlayground,
  rewriteLinks,
  toSitePage,
} from './markdown.ts';
import { searchOptions } from './search.ts';
import { readSidebar } from './sidebar.ts';

const basePath = (process.env['SITE_BASE_PATH'] ?? '').replace(/\/$/, '');
const sourceUrl = process.env['SITE_SOURCE_URL'];
const fromRoot = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));

export default defineConfig({
  title: 'frontdesk',
  description: 'A Kubernetes API server with an embedded, etcd-compatible store',
  base: `${basePath}/manual/`,
  srcDir: fromRoot('docs'),
  // Running an example installs packages, which have their own Markdown files.
  srcExclude: ['examples/*/**/*.md'],
  outDir: fromRoot('dist/site/manual'),
  rewrites: toSitePage,
  // Without an icon, browsers request /favicon.ico, which is outside the site.
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  // The opening page has its own layout in theme/opening-page.css.
  transformPageData: ({ relativePath }) =>
    relativePath === 'index.md' ? { frontmatter: { pageClass: 'opening-page', aside: false } } : {},
  markdown: {
    // The pages are written for GitHub, which has these anchors, and treats `{ name }` as text.
    anchor: { slugify: slug },
    attrs: { disable: true },
    codeTransformers: [copyOnlyCommands],
    config(markdown) {
      escapeInlineCode(markdown);
      linkToPlayground(markdown, `${basePath}/`);
      rewriteLinks(markdown, sourceUrl);
    },
  },
  themeConfig: {
    nav: [
      // The target keeps VitePress's router from treating the playground as one of its pages.
      { text: 'Playground', link: '/../', target: '_self' },
      ...(sourceUrl ? [{ text: 'Source', link: sourceUrl }] : []),
    ],
    sidebar: readSidebar(fromRoot('docs')),
    outline: [2, 3],
    search: { provider: 'local', options: searchOptions },
  },
  // Each page is compiled to a module in docs/, from where the packages of site/ are not found.
  vite: { resolve: { alias: { vue: fromRoot('site/node_modules/vue') } } },
});
