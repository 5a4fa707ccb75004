// Expressions of Flux's variable substitution. flux-cli.full.test.ts checks the results with Flux.
export const variables = { A: 'Hello.wor.ld', E: '', P: '/a/b/c.txt', L: 'über' };

export const expansions: Record<string, string> = {
  '${A} ${E} ${U} ${1}': 'Hello.wor.ld   ',
  '${#A} ${#L} ${#U}': '12 5 0',
  '${A^} ${A^^} ${A,} ${A,,} ${L^}': 'Hello.wor.ld HELLO.WOR.LD hello.wor.ld hello.wor.ld Über',
  '${A:2} ${A:2:3} ${A:20} ${A:2:50} ${A:${U:--2}}': 'llo.wor.ld llo  llo.wor.ld ld',
  '${A: -2} ${A:x} ${A:1:x}': 'Hello.wor.ld Hello.wor.ld Hello.wor.ld',
  '${A:-2} ${E:-d} ${E:=d} ${E=d} ${U=d} ${U:=}.': 'Hello.wor.ld d d d d .',
  '${U:-${A}} ${U:-a${A}b} ${U:=${V:=c}}': 'Hello.wor.ld aHello.wor.ldb c',
  '${A:+x} ${U:+x} ${U:?x}': 'Hello.wor.ld x x',
  '${U:-$$} ${U:-a\\\\b} ${U:-{a}} ${U:-$A} ${U:-$${A}}': '$$ a\\\\b {a} $A $Hello.wor.ld',
  '${A#*.} ${A##*.} ${A%.*} ${A%%.*}': 'wor.ld ld Hello.wor Hello',
  '${P##*/} ${P%/*} ${P#/?} ${A%x}': 'c.txt /a/b /b/c.txt Hello.wor.ld',
  '${A#[A-Z]} ${A%[a-d]} ${A#*}': 'ello.wor.ld Hello.wor.ld ello.wor.ld',
  '${A/./-} ${A//./-} ${A//./} ${A/*./x}': 'Hello-wor.ld Hello-wor-ld Helloworld Hello.wor.ld',
  '${A/#He/x} ${A/%ld/x} ${A/#He/}': 'xllo.wor.ld Hello.wor.x Hello.wor.ld',
  '${P//\\//-} ${A/l/a/b} ${A/l/${P}}': '-a-b-c.txt Hea/blo.wor.ld He/a/b/c.txtlo.wor.ld',
  '${A//l/$$} ${A/l/\\\\}': 'He$$o.wor.$d He\\lo.wor.ld',
  '$$A $${A} $$$${A} $$${A} $A $ a\\\\b': '$A ${A} $${A} $Hello.wor.ld $A $ a\\\\b',
};

export const invalidExpressions: Record<string, string> = {
  '${A': 'missing closing brace',
  '${A[@]}': 'missing closing brace',
  '${A.b}': 'missing closing brace',
  '${U-d}': 'missing closing brace',
  '${}': 'unable to parse variable name',
  '${{ a }}': 'unable to parse variable name',
  '${A:}': 'unable to parse substitution within function',
  '${A#}': 'unable to parse substitution within function',
  '${A/.}': 'bad substitution',
  '${A^^^}': 'bad substitution',
  '${A#H${E}}': 'bad substitution',
};
