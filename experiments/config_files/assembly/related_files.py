"""Relate configurations to the other given files: the scripts that they run, or that start them."""

import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.config_files.base.local_scripts import (
    command_words,
    read_local_script,
    script_name,
)
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES
from sengu.experiments.config_files.programs.dnsmasq.reader import DNSMASQ_FILES
from sengu.experiments.config_files.programs.names.resolver_files import RESOLV_CONF, RESOLVED_FILES

_DNS_OPTION: Final = re.compile(
    r"""(?m)^[^#\n]*?(?:(?<![\w-])--?(?:client|dns-port|(?:alt-)?domain)[= ]"""
    r"""|\b(?:dns|(?:alt_)?domain)(?:"\s*:| +=))"""
)


def attach_scripts(config: Config, files: Sequence[str]) -> Config:
    """Return a configuration with those of the files that its commands name."""
    commands = config.program.scripts(config.root)
    names = {script_name(word) for command in commands for word in command_words(command)}
    if not names:
        return config

    scripts = tuple(file for file in files if script_name(file) in names)
    return replace(config, scripts=scripts)


def list_used_scripts(config: Config) -> Iterator[str]:
    """Yield the normalised path of each script that is read for a configuration."""
    for command in config.program.scripts(config.root):
        yield os.path.normpath(read_local_script(command, config.scripts)[0])


def find_unneeded_resolver_files(configs: Sequence[Config]) -> list[Config]:
    """Return the files of glibc's resolver and systemd-resolved, unless another mentions Consul."""
    programs = (RESOLV_CONF, RESOLVED_FILES)
    resolver_files = [config for config in configs if config.program in programs]
    if not resolver_files:
        return []

    other_files = [config for config in configs if config.program not in programs]
    for config in other_files:
        words = (word for line in config.root.everywhere() for word in line.words)
        if config.program is CONSUL_FILES or any("consul" in word for word in words):
            return []
    return resolver_files


def note_unread_dns_options(configs: list[Config], files: Sequence[str]) -> list[Config]:
    """Mark Consul's files as incomplete if one of these unread files may move its DNS listener."""
    programs = {config.program for config in configs}
    if CONSUL_FILES not in programs or DNSMASQ_FILES not in programs:
        return configs

    notes = []
    for file in dict.fromkeys(files):
        text = read_text_or_empty(file)
        if "consul" in f"{file} {text}".lower() and _DNS_OPTION.search(text):
            notes.append(f"{file}: not read: its options for Consul's DNS")

    noted = list(configs)
    for index, config in enumerate(configs):
        if config.program is CONSUL_FILES:
            noted[index] = replace(config, unread=(*config.unread, *notes))
    return noted
