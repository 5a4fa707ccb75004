import { maxPageBytes, rewriteLinks } from '../../../../apiserver/http/proxy/page-links.ts';

const addPrefix = (url) => `/p${url}`;

it.each([
  [`<A  HREF = '/a' title="/b">`, `<A  HREF = '/p/a' title="/b">`],
  ['<img src=/a usemap="/b"/>', '<img src=/p/a usemap="/p/b"/>'],
  ['<script src="/a">"<a href=/b>"</script>', '<script src="/p/a">"<a href=/b>"</script>'],
])('rewriteLinks changes only the URLs of %s', (html, expected) => {
  expect(rewriteLinks(html, addPrefix)).toBe(expected);
});

it.each([
  '<!-- <a href="/a"> -->',
  '<textarea><a href="/a"></textarea>',
  '<div href="/a">href="/a"</div>',
  '<a href constructor="/a">',
  '',
])('rewriteLinks finds no URL in %j', (html) => {
  expect(rewriteLinks(html, addPrefix)).toBe(html);
});

it('rewriteLinks gives up as soon as the result is over the limit', () => {
  const html = `<img${' src=/'.repeat(100_000)} >`;
  let callCount = 0;
  const lengthen = () => {
    callCount++;
    return 'x'.repeat(maxPageBytes / 10);
  };
  expect(rewriteLinks(html, lengthen) === html).toBe(true);
  expect(callCount).toBe(10);
});
