"""Small Compose, Helm, Kustomize and Ansible projects, to compare with the real tools' output.

The outputs are stored in ``tests/experiments/config_files/assembly/data/rendered``. To regenerate
them, put ``docker-compose``, ``helm``, ``kubectl`` and ``ansible-inventory`` on the path, and run
``python -m tests.support.rendered_pairs``.
"""

import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

from tests.support.deployments import write

RENDERED: Final = Path(__file__).parents[1] / "experiments/config_files/assembly/data/rendered"
ROOT_MARKER: Final = "/PROJECT"


class Pair(NamedTuple):
    """The files of a deployment, and the command that renders them.

    Attributes:
        gap: a fragment of the guess that sengu must report, or empty if sengu's reading must match
            the rendered output exactly.
        arguments: the paths to pass to sengu.
    """

    files: dict[str, str]
    command: str
    gap: str = ""
    arguments: tuple[str, ...] = (".",)


DOWN: Final = "REDIS_SENTINEL_DOWN_AFTER_MILLISECONDS"


def compose_file(sentinel: str = "", down: str = "20000", third: str = "", top: str = "") -> str:
    """Return a Compose file of three Redis servers and Sentinels, plus the given keys."""
    replica = 'image: "redis:7.2.5", command: "redis-server --replicaof redis-1 6379"'
    variable = f'\n      - "{DOWN}{down and "="}{down}"' * (down != "-")
    return f"""{top}
services:
  redis-1: {{image: "redis:7.2.5"}}
  redis-2: {{{replica}}}
  redis-3: {{{replica}, {third}}}
  sentinel:
    image: bitnami/redis-sentinel:7.2.5
    deploy: {{replicas: 3}}
    {sentinel}
    environment:
      - REDIS_MASTER_HOST=redis-1{variable}
"""


def _compose(main: str, files: dict[str, str] | None = None, gap: str = "") -> Pair:
    return Pair({"compose.yaml": main, **(files or {})}, "docker-compose config", gap)


def _override(services: str, gap: str = "") -> Pair:
    return _compose(compose_file(), {"compose.override.yml": f"services: {services}\n"}, gap)


_SEVEN: Final = f"{{sentinel: {{environment: {{{DOWN}: 7000}}}}}}"

_COMPOSE: Final = {
    "dotenv": _compose(compose_file(down="${D:-20000}"), {".env": "D=7000 # fast\n"}),
    "nested-default": _compose(compose_file(down="${A:-${B:-9}000}"), {".env": "A=\nB='7'\n"}),
    "empty-is-set": _compose(compose_file(down="7${A-1}${B:+000}"), {".env": 'A=\nC=1\nB="${C}"'}),
    "pass-through": _compose(compose_file(down=""), {".env": f"{DOWN}=7000\n"}),
    "example-ignored": _compose(compose_file(down="${D:-7000}"), {".env.example": "D=20000\n"}),
    "env-files": _compose(
        compose_file("env_file: [a.env, b.env]", "-"),
        {"a.env": f"{DOWN}=1\nS=7", "b.env": f"{DOWN}=${{S}}000"},
    ),
    "merge-key-order": _compose(
        compose_file(
            "<<: [*a, *b]", top="x-a: &a {hostname: s, scale: 3}\nx-b: &b {scale: 5}"
        ).replace("deploy: {replicas: 3}", "")
    ),
    "inactive-profile": _compose(compose_file(third="profiles: [debug]")),
    "active-profile": _compose(compose_file(third="profiles: [a]"), {".env": "COMPOSE_PROFILES=a"}),
    "no-replicas": _compose(compose_file(third="deploy: {replicas: 0}")),
    "override": _override(_SEVEN),
    "override-with-image": _override('{redis-3: {image: "redis:7.2.5", scale: 2}}'),
    "reset-service": _override("{redis-3: !reset null}"),
    "reset-variable": _override(
        f"{{sentinel: {{environment: {{{DOWN}: !reset null}}}}}}", "!reset"
    ),
    "override-tag": _override("{sentinel: {environment: !override [REDIS_MASTER_HOST=redis-1]}}"),
    "extends-twice": _compose(
        compose_file("extends: {file: common.yaml, service: middle}", "-"),
        {
            "common.yaml": f"services:\n  base: {{environment: [{DOWN}=7000]}}\n"
            "  middle: {extends: base}"
        },
    ),
    "include": _compose(
        compose_file(top="include: [more.yaml]"),
        {
            "more.yaml": 'services: {redis-4: {image: "redis:7.2.5", '
            'command: [--replicaof, redis-1, "6379"]}}'
        },
        "include",
    ),
    "volumes-from": _compose(compose_file("volumes_from: [redis-1]"), gap="volumes_from"),
    "mounted-file": _compose(
        compose_file(third='volumes: ["./r.conf:/usr/local/etc/redis/redis.conf"]'),
        {"r.conf": "appendonly yes\nreplica-priority 0\n"},
    ),
    "two-files": Pair(
        {"compose.yaml": compose_file(), "prod.yaml": f"services: {_SEVEN}"},
        "docker-compose -f compose.yaml -f prod.yaml config",
        arguments=("compose.yaml", "prod.yaml"),
    ),
    "json": Pair({"compose.yaml": compose_file()}, "docker-compose config --format json"),
}


def workload(name: str, command: str, replicas: str = "3") -> str:
    """Return a StatefulSet that mounts the ConfigMap ``sentinel``."""
    return f"""apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {name}
  labels: {{role: {name}}}
spec:
  replicas: {replicas}
  template:
    spec:
      containers:
        - name: {name}
          image: redis:7.2.5
          command: [{command}]
          volumeMounts: [{{name: config, mountPath: /etc/{name}}}]
      volumes: [{{name: config, configMap: {{name: {name}}}}}]
"""


def sentinel_file(down: str) -> str:
    return f"sentinel monitor shop redis-0 6379 2\nsentinel down-after-milliseconds shop {down}\n"


def manifests(down: str = "20000", replicas: str = "3") -> dict[str, str]:
    """Return the manifests of three Redis servers and three Sentinels."""
    lines = sentinel_file(down).replace("\n", "\n    ").rstrip()
    config = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: sentinel\ndata:\n"
    return {
        "redis.yaml": workload("redis", 'redis-server, --appendonly, "yes"', replicas),
        "sentinel.yaml": workload("sentinel", "redis-sentinel, /etc/sentinel/sentinel.conf"),
        "config.yaml": f"{config}  sentinel.conf: |\n    {lines}\n",
    }


def _helm(
    down: str, values: str = "", gap: str = "", more: dict[str, str] | None = None, flags: str = ""
) -> Pair:
    files = {f"templates/{name}": text for name, text in manifests(down).items()}
    files |= {"Chart.yaml": "apiVersion: v2\nname: shop\nversion: 1.0.0\n", "values.yaml": values}
    return Pair(files | (more or {}), f"helm template shop . {flags}", gap)


def _if_else(condition: str) -> str:
    return f"{{{{ if {condition} }}}}7000{{{{ else }}}}20000{{{{ end }}}}"


_HELM: Final = {
    "unknown-function": _helm(_if_else('hasPrefix "p" .Values.env'), "env: prod", "hasPrefix"),
    "no-is-false": _helm(_if_else("not .Values.slow"), "slow: no"),
    "capabilities": _helm(_if_else('.Capabilities.APIVersions.Has "v1"'), gap="Capabilities"),
    "version-test": _helm(_if_else('semverCompare "<1" "2.0.0"'), gap="semverCompare"),
    "preprod": _helm(
        "{{ .Values.down }}",
        "down: 1",
        more={"values-preprod.yaml": "down: 1000", "values-prod.yaml": "down: 7000"},
        flags="-f values-prod.yaml",
    ),
    "shadowed-variable": _helm("{{ $d := 7000 }}{{ if true }}{{ $d := 1 }}{{ end }}{{ $d }}"),
    "assigned-variable": _helm("{{ $d := 1 }}{{ if true }}{{ $d = 7000 }}{{ end }}{{ $d }}"),
    "sorted-range": _helm("{{ range .Values.m }}{{ . }}{{ end }}00", "m: {b: 0, a: 7}"),
    "merge-fills-zero": _helm("{{ (merge .Values.a .Values.b).d }}", "a: {d: 0}\nb: {d: 7000}"),
    "large-number": _helm("{{ .Values.d | toString | len }}000", "d: 1800000"),
    "padded-number": _helm('{{ printf "7%03d" 1 }}', gap="fails"),
    "ignored-template": _helm("7000", gap=".helmignore", more={".helmignore": "sentinel.yaml\n"}),
    "disabled-subchart": Pair(
        {
            "Chart.yaml": "apiVersion: v2\nname: shop\nversion: 1.0.0\n"
            "dependencies: [{name: watch, version: 1.0.0, condition: watch.enabled}]",
            "values.yaml": "watch: {enabled: false}",
            "templates/redis.yaml": manifests()["redis.yaml"],
            "charts/watch/Chart.yaml": "apiVersion: v2\nname: watch\nversion: 1.0.0\n",
            **{
                f"charts/watch/templates/{name}": manifests()[name]
                for name in ("sentinel.yaml", "config.yaml")
            },
        },
        "helm template shop .",
        "condition",
    ),
}


def _kustomize(overlay: str, gap: str = "", more: dict[str, str] | None = None) -> Pair:
    files = {f"base/{name}": text for name, text in manifests().items()}
    files["base/kustomization.yaml"] = f"resources: [{', '.join(manifests())}]\n"
    files["prod/kustomization.yaml"] = f"resources: [../base]\n{overlay}\n"
    return Pair(files | (more or {}), "kubectl kustomize prod", gap)


def _patch(target: str, operation: str = "{op: replace, path: /spec/replicas, value: 5}") -> str:
    return f"patches: [{{target: {{{target}}}, patch: '- {operation}'}}]"


_SENTINEL: Final = "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: sentinel}\n"

_KUSTOMIZE: Final = {
    "replicas": _kustomize("replicas: [{name: redis, count: 2}]\nnamespace: shop"),
    "merge-patch": _kustomize(
        "patches: [{path: p.yaml}]", more={"prod/p.yaml": f"{_SENTINEL}spec: {{replicas: 5}}"}
    ),
    "json-patch": _kustomize(_patch("kind: StatefulSet, name: redis")),
    "label-selector": _kustomize(_patch("labelSelector: role=redis"), "labelSelector"),
    "name-pattern": _kustomize(_patch("kind: StatefulSet, name: red.*"), "selector name"),
    "copy": _kustomize(
        _patch("name: redis", "{op: copy, from: /spec/replicas, path: /spec/x}"), "copy"
    ),
    "images": _kustomize("images: [{name: redis, newTag: 6.2.14}]", "images"),
    "prefix": _kustomize("namePrefix: p-", "namePrefix"),
    "delete": _kustomize(
        "patches: [{path: p.yaml}]", "$patch", {"prod/p.yaml": f"$patch: delete\n{_SENTINEL}"}
    ),
    "generator": _kustomize(
        "configMapGenerator: [{name: sentinel, behavior: replace, files: [sentinel.conf]}]",
        "configMapGenerator",
        {"prod/sentinel.conf": sentinel_file("7000")},
    ),
    "unlisted": _kustomize("", "lists", {"base/kustomization.yaml": "resources: [redis.yaml]"}),
}


def playbook(down: str = "{{ down }}", tasks: str = "", play: str = "") -> dict[str, str]:
    """Return a playbook that sets up Redis and Sentinel on the group ``redis``."""
    return {
        "site.yml": f"""- hosts: redis
  {play}
  tasks:
    {tasks}
    - template: {{src: redis.conf.j2, dest: /etc/redis/redis.conf}}
    - template: {{src: sentinel.conf.j2, dest: /etc/redis/sentinel.conf}}
""",
        "templates/redis.conf.j2": "appendonly yes\n{% if inventory_hostname != 'c1' %}\n"
        "replicaof c1 6379\n{% endif %}\n",
        "templates/sentinel.conf.j2": sentinel_file(down).replace("redis-0", "c1"),
        "hosts.ini": "[redis]\nc1\nc2\nc3\n",
    }


def _ansible(groups: str, files: dict[str, str]) -> Pair:
    files = playbook() | {"hosts.ini": f"[redis]\nc1\nc2\nc3\n{groups}"} | files
    return Pair(files, "ansible-inventory -i hosts.ini --list")


def _variables(**down: int) -> dict[str, str]:
    return {f"group_vars/{group}.yml": f"down: {value}\n" for group, value in down.items()}


_ANSIBLE: Final = {
    "child-beats-parent": _ansible("[zone:children]\nredis\n", _variables(zone=20000, redis=7000)),
    "later-name-wins": _ansible("[cache]\nc1\nc2\nc3\n", _variables(cache=20000, redis=7000)),
    "priority": _ansible(
        "[cache]\nc1\nc2\nc3\n[cache:vars]\nansible_group_priority=5\n",
        _variables(cache=7000, redis=1),
    ),
    "file-beats-inventory": _ansible("[redis:vars]\ndown=20000\n", _variables(all=7000)),
    "directory": Pair(
        {name: text for name, text in playbook("7000").items() if name != "hosts.ini"}
        | {"ansible.cfg": "[defaults]\ninventory = machines\n"}
        | {"machines/east.ini": "[redis]\nc1\nc2\n", "machines/west.ini": "[redis]\nc3\n"},
        "ansible-inventory --list",
    ),
}

PAIRS: Final = {
    f"{tool}-{name}": pair
    for tool, pairs in {
        "compose": _COMPOSE,
        "helm": _HELM,
        "kustomize": _KUSTOMIZE,
        "ansible": _ANSIBLE,
    }.items()
    for name, pair in pairs.items()
}


def render_all() -> None:
    """Run the real tools on all pairs, and store their output."""
    RENDERED.mkdir(exist_ok=True)
    for name, pair in PAIRS.items():
        with TemporaryDirectory() as temporary:
            root = write(Path(temporary, "shop"), pair.files)
            output = subprocess.check_output(pair.command.split(), cwd=root, text=True)
        (RENDERED / f"{name}.txt").write_text(output.replace(str(root), ROOT_MARKER))


if __name__ == "__main__":
    render_all()
