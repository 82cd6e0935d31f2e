"""Test that the board closes cleanly as soon as its address is known."""

import signal

from sengu.experiments.cli import main


def test_ctrl_c_while_the_browser_opens_closes_the_board(monkeypatch, capsys):
    """A script that stops the board at once would get an error, and the server would stay open."""
    monkeypatch.setattr("webbrowser.open", lambda address: signal.raise_signal(signal.SIGINT))
    assert main(["board", "sentinel-3-hosts", "--port", "0"]) == 0
    assert "The board is closed" in capsys.readouterr().out
