package lyncpin.cisco.tests;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Runs every method of the test classes that takes nothing, or those in whose names the argument, a pattern, is found. */
public final class Tests {
    private Tests() {}

    public static void main(String[] arguments) throws Exception {
        List<String> failed = new ArrayList<>();
        int count = 0;
        for (Class<?> type : List.of(SettingsTest.class, CallsTest.class, JoiningTest.class, GroupsTest.class, LinesTest.class, PhonesTest.class,
            LoginTest.class, FailuresTest.class)) {
            List<Method> methods = new ArrayList<>(List.of(type.getDeclaredMethods()));
            methods.removeIf(method -> method.isSynthetic() || java.lang.reflect.Modifier.isStatic(method.getModifiers()) || method.getParameterCount() > 0);
            methods.sort(Comparator.comparing(Method::getName));
            for (Method method : methods) {
                if (arguments.length > 0 && !java.util.regex.Pattern.compile(arguments[0]).matcher(method.getName()).find()) {
                    continue;
                }
                count++;
                long began = System.currentTimeMillis();
                try {
                    method.invoke(type.getDeclaredConstructor().newInstance());
                    System.out.println("ok     " + method.getName() + " " + (System.currentTimeMillis() - began) + " ms");
                } catch (InvocationTargetException why) {
                    failed.add(method.getName());
                    System.out.println("FAILED " + method.getName());
                    why.getCause().printStackTrace(System.out);
                }
            }
        }
        System.out.println(count + " tests, " + failed.size() + " failed " + failed);
        System.exit(failed.isEmpty() && count > 0 ? 0 : 1);
    }

    static void same(Object expected, Object found) {
        if (!expected.equals(found)) {
            throw new AssertionError("expected " + expected + ", found " + found);
        }
    }

    static void contains(String text, String part) {
        if (!text.contains(part)) {
            throw new AssertionError("\"" + part + "\" is not in: " + text);
        }
    }
}
