"""Scripts of Consul checks, generated from parts, and a stub of ``redis-cli`` to run them with."""

import random

_OFFSETS = "master_failover_state:no-failover\r\nmaster_repl_offset:0\r\nsecond_repl_offset:-1\r\n"

# Shortened replies of redis-cli 8.8.0, with its output in a pipe.
REPLIES = {
    "master": {
        "role": "master\n0\n127.0.0.1\n6380\n0\n",
        "info": "# Replication\r\nrole:master\r\nconnected_slaves:1\r\n"
        f"slave0:ip=127.0.0.1,port=6380,state=online,offset=0,lag=1\r\n{_OFFSETS}",
    },
    "replica": {
        "role": "slave\n127.0.0.1\n6379\nconnected\n0\n",
        "info": "# Replication\r\nrole:slave\r\nmaster_host:127.0.0.1\r\nmaster_port:6379\r\n"
        f"master_link_status:up\r\nslave_read_only:1\r\nconnected_slaves:0\r\n{_OFFSETS}",
    },
    "dead": {},
}

STUB = """#!/bin/sh
if [ ! -f "$REPLIES/role" ]; then
  echo "Could not connect to Redis at 127.0.0.1:6379: Connection refused" >&2
  exit 1
fi
for word; do
  case $word in
    ping|PING) echo PONG ;;
    role|ROLE) cat "$REPLIES/role" ;;
    info|INFO) cat "$REPLIES/info" ;;
  esac
done
"""

_CLIENTS = (
    "redis-cli",
    "redis-cli -h 127.0.0.1 -p 6379",
    "timeout 3 redis-cli -a secret --no-auth-warning",
    "$CLI",
)
_INFO = (
    "{cli} info replication",
    "{cli} INFO replication 2>/dev/null",
    "{cli} info replication 2>&1",
)
_ROLE_WORDS = (
    "{cli} role | head -1",
    "{cli} ROLE 2>/dev/null | head -n 1",
    "{cli} role | sed -n 1p",
    "{cli} role | awk 'NR==1 {{print $1}}'",
    "{info} | grep role | cut -d: -f2",
    "{info} | grep '^role:' | cut -d ':' -f 2 | tr -d '\\r'",
    "{info} | awk -F: '/^role/ {{print $2}}' | tr -d '[:space:]'",
    "{info} | awk -F: '$1==\"role\" {{print $2}}'",
    "{info} | sed -n 's/^role:\\([a-z]*\\).*/\\1/p'",
    "{info} | grep role | sed -e 's/role://' | tr -d \"\\r\\n\"",
    "{info} | grep -oE 'role:\\w+' | cut -c6-",
    "{info} | grep -oP 'role:\\w+' | awk -F':' '{{print $NF}}' | xargs",
)
_TESTS = (
    "{info} | grep -q role:{role}",
    "{info} | grep {role} >/dev/null",
    "{info} | grep -qx role:{role}",
    "{info} | grep -qw {role}",
    "{info} | grep -qv role:{role}",
    "{info} | grep -Eq 'role:(master|slave)'",
    "{info} | grep -q 'role:master\\|master_link_status:up'",
    "{info} | egrep -i -e ROLE:{role} -e link_status:down &>/dev/null",
    "{cli} role | grep -q '^{role}$'",
    "{cli} ping >/dev/null 2>&1",
    "{cli} ping >/dev/null && {info} | grep -q role:{role}",
    'grep -q role:{role} <<< "$({info})"',
    "echo $({info}) | fgrep -q role:{role}",
    '[ "$({word})" = {role} ]',
    "[ $({word}) != {role} ]",
    '[ "x`{word}`" == "x{role}" ]',
    'test "$({word})" = "{role}" -o 1 -gt 2',
    "[[ $({word}) == {role}* ]]",
    '[[ "$({word})" == "{role}*" ]]',
    '[[ -n "$({word})" && ! ( $({word}) != {role} ) ]]',
    "[[ $({info}) =~ role:({role}|none) ]]",
    '[[ "$({info})" == *"role:{role}"* ]]',
    "[ $({info} | grep -c role:{role}) -eq 1 ]",
    '[ "$({info} | grep role:{role} | wc -l)" -gt 0 ]',
    '[ -z "$({info} | grep role:{role})" ]',
    "(( $({info} | grep -c role:{role}) > 0 ))",
    '[ "$({info} | grep slave_read_only | cut -d: -f2)" -ne 1 ]',
)
_BODIES = (
    "{test}",
    "{test} || exit {a}",
    "{test} && exit {a}\nexit {b}",
    "{test} && exit {a} || exit {b}",
    "! {test} || {{ echo failed >&2; exit {a}; }}",
    "{test}\nexit $?",
    "{test}\nstatus=$?\necho done\n[ $status -ne 0 ] && exit {a}\nexit",
    "{test}\necho $?",
    "if {test}; then\n  exit {a}\nelif {other}; then\n  exit {b}\nfi",
    "if ! {test}\nthen\n  code={a}\nelse\n  code={b}\nfi\nexit $code",
    "check() {{\n  {test} || return {a}\n  {other}\n}}\ncheck || exit {b}",
    'fail() {{ echo "$1"; exit "${{2:-2}}"; }}\n{test} || fail no {a}\n{other} || fail no',
    "( {test} || exit {a} )\n{other}",
    "for try in 1 2; do\n  {test} && break\n  [ $try = 2 ] && exit {a}\ndone",
    "n=0\nuntil {test}; do\n  n=$((n + 1))\n  if [ $n -ge 2 ]; then exit {a}; fi\ndone",
    "role=$({word})\ncase $role in\n  {role}) exit {a} ;;\n  m*|'') exit {b} ;;\nesac",
    'state=$({info}) || exit {a}\ncase "$state" in\n  *role:{role}*) ;;\n  *) exit {b} ;;\nesac',
    "f() {{\n  local role=$({word})\n  [ \"${{role%$'\\r'}}\" = {role} ] || return {a}\n}}\nf",
    'read -r role <<< "$({word})"\n[ "${{role//$\'\\r\'/}}" = {role} ] && exit {a}\nexit {b}',
    "{info} | while IFS=: read key value; do\n  [[ $value == {role}* ]] && exit {a}\ndone",
)
_OPTIONS = ("", "", "set -e", "set -o pipefail", "set -euo pipefail")


def generate_script(seed: int) -> str:
    """Return a check that asks Redis for its role, rightly or wrongly."""
    rng = random.Random(seed)

    def fill(template: str, **parts: object) -> str:
        cli = rng.choice(_CLIENTS)
        info = rng.choice(_INFO).format(cli=cli)
        word = rng.choice(_ROLE_WORDS).format(cli=cli, info=info)
        role = rng.choice(("master", "master", "slave"))
        return template.format(cli=cli, info=info, word=word, role=role, **parts)

    test, other = (fill(template) for template in rng.sample(_TESTS, 2))
    first, second = rng.sample((0, 1, 2), 2)
    body = fill(rng.choice(_BODIES), test=test, other=other, a=first, b=second)
    return f"#!/bin/bash\n{rng.choice(_OPTIONS)}\nCLI='redis-cli -p 6379'\n{body}\n"
