"""An unfinished or unusual line is read, or refused with a message."""

import pytest

from sengu.experiments.cli import main
from sengu.experiments.config_files.assembly.reading import parse_configs

SERVERS = "  option tcp-check\n  server a a:6379 check\n  server b b:6379 check\n"


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("haproxy.cfg", "defaults\n  mode tcp\nlisten redis from\n" + SERVERS),
        ("haproxy.cfg", "defaults\n  mode tcp\n  tcp-check\nlisten redis\n" + SERVERS),
        ("app.env", "URL=jdbc:postgres://db1/shop\n"),
    ],
)
def test_an_odd_line_is_no_internal_error(name, text, tmp_path, capsys):
    """A typing slip would be reported as a bug in sengu."""
    (tmp_path / name).write_text(text, encoding="utf-8")
    main(["check", str(tmp_path / name)])

    printed = capsys.readouterr()
    assert "internal error" not in printed.err
    assert name in printed.out + printed.err


def test_a_template_line_may_end_in_a_tag():
    """The name of a master would be looked for after the last tag."""
    (config,) = parse_configs('{{ key "master" }} db db.{{ env "DOMAIN" }}\n', "hosts.ctmpl")
    assert config.root.last("key").words == ("key", "master", "db")
