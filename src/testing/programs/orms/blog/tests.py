"""Tests for `django-admin test`, which creates a database of its own. Each test must find it empty."""
from django.test import TestCase, TransactionTestCase

from blog.models import Author


class Isolated:
    def test_first(self):
        Author.objects.create(email="ann", role="editor").posts.create(headline="p1")
        self.assertEqual(Author.objects.count(), 1)

    test_second = test_first


class RolledBack(Isolated, TestCase):
    pass


class Flushed(Isolated, TransactionTestCase):
    reset_sequences = True
