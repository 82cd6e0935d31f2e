"""Rewrite a script so that a waiting generator has all of its state in its local variables.

Python shows a generator's locals, but not its evaluation stack. That stack holds the iterator of a
``for`` loop, the manager of a ``with`` block and the exception that is being handled, so each of
them gets a variable. The lines at which the stack may hold anything else are reported.
"""

import ast
from collections.abc import Iterator
from itertools import count
from typing import Final

ITER: Final = "_sengu_iter"
"""The global under which rewritten code expects `iter`, a name that a script may use otherwise."""

_SCOPES: Final = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef, ast.Lambda)
_YIELDS: Final = (ast.Yield, ast.YieldFrom)


def expose_state(tree: ast.Module) -> ast.Module:
    """Give a variable to each iterator, context manager and exception that outlives a ``yield``."""
    rewritten: ast.Module = _StateExposer().visit(tree)
    return ast.fix_missing_locations(rewritten)


class _StateExposer(ast.NodeTransformer):
    def __init__(self) -> None:
        self._names = (f"_sengu_{number}" for number in count())

    def visit_For(self, loop: ast.For) -> ast.stmt | list[ast.stmt]:
        self.generic_visit(loop)
        if not _waits(*loop.body):
            return loop

        name = next(self._names)
        assignment = ast.Assign([ast.Name(name, ast.Store())], _call_iter(loop.iter))
        loop.iter = ast.Name(name, ast.Load())
        # As without the variable, a generator is closed when its loop is left.
        guarded = ast.Try([loop], finalbody=[ast.Delete([ast.Name(name, ast.Del())])])
        return [ast.copy_location(assignment, loop), ast.copy_location(guarded, loop)]

    def visit_YieldFrom(self, node: ast.YieldFrom) -> ast.YieldFrom:
        self.generic_visit(node)
        node.value = _call_iter(node.value)
        return node

    def visit_With(self, block: ast.With) -> ast.With:
        self.generic_visit(block)
        if _waits(block):
            for item in block.items:
                variable = ast.Name(next(self._names), ast.Store())
                item.context_expr = ast.NamedExpr(variable, item.context_expr)
        return block

    def visit_ExceptHandler(self, handler: ast.ExceptHandler) -> ast.ExceptHandler:
        self.generic_visit(handler)
        if handler.name is None and _waits(*handler.body):
            handler.type = handler.type or ast.Name("BaseException", ast.Load())
            handler.name = next(self._names)
        return handler


def _call_iter(iterable: ast.expr) -> ast.Call:
    return ast.copy_location(ast.Call(ast.Name(ITER, ast.Load()), [iterable]), iterable)


def _waits(*nodes: ast.AST) -> bool:
    """Return whether some code yields, other than in a function that it defines."""
    return any(
        isinstance(node, _YIELDS) or _waits(*ast.iter_child_nodes(node))
        for node in nodes
        if not isinstance(node, _SCOPES)
    )


def find_opaque_lines(tree: ast.Module) -> frozenset[int]:
    """Return the lines at which a generator may wait with state that no variable shows."""
    nodes = list(ast.walk(tree))
    rebound = {node.target.id for node in nodes if isinstance(node, ast.NamedExpr)}
    for node in nodes:
        if isinstance(node, ast.Global | ast.Nonlocal):
            rebound.update(node.names)

    opaque_parts = (part for node in nodes for part in _find_opaque_parts(node, rebound))
    yields = (node for part in opaque_parts for node in ast.walk(part) if isinstance(node, _YIELDS))
    return frozenset(node.lineno for node in yields)


def _find_opaque_parts(node: ast.AST, rebound: set[str]) -> Iterator[ast.AST]:
    """Yield the children of a node that run while it holds a value of its own."""
    match node:
        case ast.Try():
            yield from node.finalbody
        case ast.TryStar():
            yield from (*node.handlers, *node.finalbody)
        case ast.match_case(guard=ast.expr() as guard):
            yield guard
        case ast.Assign():
            yield from node.targets
        case ast.For() | ast.AnnAssign():
            yield node.target
        case ast.Call(func=ast.Attribute(value=receiver)):
            yield from _find_later_operands([receiver, *node.args, *node.keywords], rebound)
        case ast.Dict():
            entries = zip(node.keys, node.values, strict=True)
            yield from _find_later_operands([*entry for entry in entries], rebound)
        case ast.BoolOp() | ast.IfExp() | ast.NamedExpr():
            return
        case ast.expr() | ast.AugAssign() | ast.Raise():
            children = ast.iter_child_nodes(node)
            operands = [child for child in children if isinstance(child, ast.expr | ast.keyword)]
            yield from _find_later_operands([*operands], rebound)


def _find_later_operands(operands: list[ast.AST | None], rebound: set[str]) -> Iterator[ast.AST]:
    """Yield the operands after the first whose value the variables do not determine."""
    is_hidden = False
    for operand in filter(None, operands):
        if is_hidden:
            yield operand

        is_fixed_name = isinstance(operand, ast.Name) and operand.id not in rebound
        if not is_fixed_name and not isinstance(operand, ast.Constant):
            is_hidden = True
